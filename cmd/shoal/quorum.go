package main

import "shoal/ring"

// quorumFlag is the value of --r or --w.
type quorumFlag struct{ at *ring.Quorum }

func (f quorumFlag) Type() string { return "quorum" }

func (f quorumFlag) String() string {
	if *f.at == ring.DefaultQuorum {
		return "2"
	}
	return f.at.String()
}

func (f quorumFlag) Set(text string) (err error) {
	*f.at, err = ring.ParseQuorum(text)
	return err
}
