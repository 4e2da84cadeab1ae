package member

import (
	"slices"

	"shoal/internal/causal"
)

// maxFenced bounds the remembered fenced boots. Any handshake that one of them started ends within seconds.
const maxFenced = 1024

// Fenced reports whether all frames of a boot must be dropped, because a retirement survey has asked about it. That
// includes connections that are established later.
func (m *Member) Fenced(boot causal.Actor) bool { return slices.Contains(m.fenced, boot) }

// fence records the boots that the Retirer has fenced.
func (m *Member) fence() {
	for _, boot := range m.Retirer.Fenced() {
		if !slices.Contains(m.fenced, boot) {
			m.fenced = append(m.fenced, boot)
		}
	}
	m.fenced = slices.Delete(m.fenced, 0, max(0, len(m.fenced)-maxFenced))
}
