package harness

import (
	"bufio"
	"errors"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"syscall"
)

// Process is a program that is started, killed and started again with the same arguments.
type Process struct {
	Name, Program string
	Args          []string
	Env           []string // nil: that of this process
	Log           string   // file that takes both outputs, of all runs
	Dir           string   // the working directory; "": that of this process
	Stdin         string   // what each run reads from its standard input
	// OwnGroup gives the process a process group, on Linux. Ctrl-C then reaches only this program, and Kill also ends
	// the children of the process.
	OwnGroup bool

	Cmd    *exec.Cmd
	Exited chan struct{} // closed once this run has ended
	Err    error         // how; to be read after Exited
}

// Start runs the program, and appends its output to the log.
func (p *Process) Start() error {
	log, err := os.OpenFile(p.Log, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	defer log.Close()
	cmd := exec.Command(p.Program, p.Args...)
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = p.Dir, p.Env, log, log
	if p.Stdin != "" {
		cmd.Stdin = strings.NewReader(p.Stdin)
	}
	cmd.SysProcAttr = attributes(p.OwnGroup)
	started, exited := make(chan error), make(chan struct{})
	go func() {
		// Linux kills the process when the thread that started it ends, so no other goroutine may get that thread.
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		err := cmd.Start()
		started <- err
		if err == nil {
			p.Err = cmd.Wait()
			close(exited)
		}
	}()
	if err := <-started; err != nil {
		return err
	}
	p.Cmd, p.Exited = cmd, exited
	return nil
}

// PID is the process ID of the last run.
func (p *Process) PID() int { return p.Cmd.Process.Pid }

// Signal sends a signal to a running process.
func (p *Process) Signal(s syscall.Signal) error { return p.Cmd.Process.Signal(s) }

// Kill ends the process with SIGKILL, if it runs, and waits until it is gone.
func (p *Process) Kill() {
	if !p.Running() {
		return
	}
	if p.OwnGroup {
		killGroup(p.PID())
	}
	_ = p.Signal(syscall.SIGKILL) // also when it has just ended by itself
	<-p.Exited
}

// Running reports whether the process was started, and has not ended since.
func (p *Process) Running() bool {
	select {
	case <-p.Exited:
		return false
	default:
		return p.Exited != nil
	}
}

// Exit says how the process ended.
func (p *Process) Exit() error {
	<-p.Exited
	if p.Err == nil {
		return errors.New("status 0")
	}
	return p.Err
}

// ExitMessage is the line of the log in which the last run says why it ended, else its last line.
func (p *Process) ExitMessage() string {
	log, _ := os.ReadFile(p.Log)
	lines := strings.Split(strings.TrimSpace(string(log)), "\n")
	for i := len(lines) - 1; i >= 0; i-- {
		if strings.HasPrefix(lines[i], "shoal: ") {
			return lines[i]
		}
	}
	return lines[len(lines)-1]
}

// PanicLine is the first line of the log that tells of a panic, "" when there is none. A recovered one counts.
func (p *Process) PanicLine() string {
	log, err := os.Open(p.Log)
	if err != nil {
		return ""
	}
	defer log.Close()
	lines := bufio.NewScanner(log)
	lines.Buffer(nil, 16<<20)
	for lines.Scan() {
		line := lines.Text()
		for _, sign := range []string{"panic", "fatal error", "goroutine stack exceeds"} {
			if strings.Contains(line, sign) {
				return line
			}
		}
	}
	return ""
}
