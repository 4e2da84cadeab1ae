//go:build unix

package drivers

import "fmt"

// URL names a database of the server at host:port.
func URL(addr string, database int) string {
	if database == 0 {
		return "redis://" + addr
	}
	return fmt.Sprintf("redis://%s/%d", addr, database)
}

// Config is the input of a driver.
type Config struct {
	URLs []string `json:"urls"` // by node
	// Producers and Workers are the clients at each URL. Sidekiq has one URL for a process: it uses the first for all
	// producers, and has Workers threads in all.
	Producers int   `json:"producers"`
	Workers   int   `json:"workers"`
	PauseMs   int64 `json:"pauseMs"` // the mean time between two jobs of a producer

	Plan []Job `json:"plan,omitempty"`
	// Repeat makes the producers go through the plan again and again, until Process.StopProducers. Each round adds
	// the length of the plan to the IDs. The first round is always completed.
	Repeat bool `json:"repeat"`

	// Scheduler is needed for delays and retries. It starts RQ's scheduler, and makes Sidekiq's poll every second.
	Scheduler bool `json:"scheduler"`
	// DiscardResults makes RQ delete a job when it has run.
	DiscardResults bool `json:"discardResults"`
	// Resilient makes BullMQ work as an application that expects failures. A producer names its jobs and repeats a call
	// after a passing error. A job has ten attempts. A worker runs ten at once, and takes over stalled ones in seconds.
	Resilient bool `json:"resilient"`
	// Flows makes BullMQ run a flow and a job scheduler after the plan. The driver exits if the result is wrong.
	Flows bool `json:"flows"`

	// Sentinel replaces the URLs, for all libraries but RQ.
	Sentinel *Sentinel `json:"sentinel,omitempty"`
	// Counter is the key that the driver of a client library increments.
	Counter string `json:"counter,omitempty"`
	// Scripts are those that a relay can run, by name. Each has one key.
	Scripts map[string]string `json:"scripts,omitempty"`
}

// Sentinel says how to find the master.
type Sentinel struct {
	Name     string    `json:"name"`
	Nodes    []Address `json:"nodes"`
	Database int       `json:"database"`
	// TimeoutMs is for the libraries that by default wait for a paused server forever. It is redis-py's socket_timeout
	// and ioredis's sentinelCommandTimeout. ioredis also gets its failoverDetector.
	TimeoutMs int64 `json:"timeoutMs"`
}

// Address is that of a Sentinel port.
type Address struct {
	Host string `json:"host"`
	Port int    `json:"port"`
}

// Job is a job to add.
type Job struct {
	ID    int `json:"id"`    // from 1
	Bytes int `json:"bytes"` // of its payload, which the worker checks
	Fails int `json:"fails"` // attempts that fail before one succeeds

	DelayMs int64 `json:"delayMs"` // from when it is added
	DueMs   int64 `json:"dueMs"`   // a Unix time that replaces the delay, or 0

	// Only BullMQ has these.
	Priority  int   `json:"priority,omitempty"`
	BackoffMs int64 `json:"backoffMs,omitempty"` // before each retry
}

// Op is the purpose of a call.
type Op string

// The ops that drivers report.
const (
	Add     Op = "add"     // each attempt, including those that the library resends
	Claim   Op = "claim"   // a successful one has run its job; one that finds the queue empty is not reported
	Fail    Op = "fail"    // a worker has failed an attempt, as planned
	Finish  Op = "finish"  // reported only if it fails
	Abandon Op = "abandon" // a worker has popped the job, but failed before it could run it
	Incr    Op = "incr"    // its Number is the reply; the library may have sent it several times
	Relayed Op = "relayed" // the result of a Request
	Other   Op = "other"   // reported only if it fails
	// Complaint is not a call, but an error that the library has given to the application or has logged. The failed
	// call that caused it may be reported too.
	Complaint Op = "complaint"

	stopped Op = "stopped"
)

// Call is a line of a driver's output.
type Call struct {
	Op     Op     `json:"op"`
	Node   int    `json:"node"`
	From   int64  `json:"from"` // Unix milliseconds
	To     int64  `json:"to"`
	Job    int    `json:"job"`    // 0 if the call has none, or has delivered one without its payload
	Number string `json:"number"` // that the server gave to the job, if any
	Reply  string `json:"reply"`  // to a Request; empty for nil
	Error  string `json:"error"`  // the start of an error reply or of a complaint
	Broken bool   `json:"broken"` // the connection broke before the reply
}
