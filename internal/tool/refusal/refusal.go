package refusal

import (
	"errors"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"
)

// codes are the prefixes of the errors that guarantee that a write was not applied. -UNCERTAIN guarantees nothing.
var codes = []string{"NOREPLICAS ", "CLUSTERDOWN ", "LOADING ", "TRYAGAIN ", "MISCONF "}

// Is reports whether a server has answered with a refusal.
func Is(err error) bool {
	answer, ok := errors.AsType[redis.Error](err)
	return ok && slices.ContainsFunc(codes, func(code string) bool { return strings.HasPrefix(answer.Error(), code) })
}
