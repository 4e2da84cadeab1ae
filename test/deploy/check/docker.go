package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/compose-spec/compose-go/v2/cli"
	"github.com/moby/buildkit/frontend/dockerfile/instructions"
	"github.com/moby/buildkit/frontend/dockerfile/linter"
	"github.com/moby/buildkit/frontend/dockerfile/parser"
)

// docker reads a folder's compose.yaml as `docker compose config` does, alone and with compose.tls.yaml, and its
// Dockerfile as BuildKit does, which warns of what is doubtful.
func docker(dir string) error {
	plain, tls := filepath.Join(dir, "compose.yaml"), filepath.Join(dir, "compose.tls.yaml")
	for _, files := range [][]string{{plain}, {plain, tls}} {
		if err := compose(dir, files); err != nil {
			return err
		}
	}
	text, err := os.ReadFile(filepath.Join(dir, "Dockerfile"))
	if err != nil {
		return err
	}
	file, err := parser.Parse(bytes.NewReader(text))
	if err != nil {
		return err
	}
	var warned []string
	lint := linter.New(&linter.Config{
		Warn: func(rule, _, _, message string, _ []parser.Range) { warned = append(warned, rule+": "+message) },
	})
	if _, _, err = instructions.Parse(file.AST, lint); err == nil && len(warned) > 0 {
		err = fmt.Errorf("%q", warned)
	}
	return err
}

func compose(dir string, files []string) error {
	options, err := cli.NewProjectOptions(files, cli.WithWorkingDirectory(dir))
	if err != nil {
		return err
	}
	project, err := options.LoadProject(context.Background())
	if err != nil {
		return err
	}
	for _, s := range project.Services {
		if _, err := os.Stat(filepath.Join(s.Build.Context, s.Build.Dockerfile)); err != nil {
			return err
		}
		for _, secret := range s.Secrets {
			if _, ok := project.Secrets[secret.Source]; !ok {
				return fmt.Errorf("%s: there is no secret %s", s.Name, secret.Source)
			}
		}
		if len(s.Secrets) != 2*len(files) || s.Environment["SHOAL_EXPECT"] == nil {
			return fmt.Errorf("%s has lost settings by %s", s.Name, files)
		}
	}
	return nil
}
