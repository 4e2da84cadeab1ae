package manual

import (
	"fmt"
	"io/fs"
	"regexp"
	"slices"
	"strings"
)

// Page is a page of the manual.
type Page struct {
	Path   string
	Blocks []Block
	Spans  []Line // the code in its prose and tables
}

// Block is a fenced block.
type Block struct {
	Language string
	Setup    []string // the steps of the comment before it
	Lines    []Line
}

// Line is some text, and where it stands.
type Line struct {
	Place string // path:number
	Text  string
}

var (
	languages = []string{"console", "lua", "sh", "conf", "promql", "text"}
	setupLine = regexp.MustCompile(`^<!-- test: (.+) -->$`)
	codeSpan  = regexp.MustCompile("`([^`]+)`")
)

// Pages reads the pages for users from the root of the repository.
func Pages(repo fs.FS) ([]Page, error) {
	paths, err := fs.Glob(repo, "docs/*.md")
	if err != nil {
		return nil, err
	}
	var pages []Page
	for _, path := range append(paths, "README.md") {
		text, err := fs.ReadFile(repo, path)
		if err != nil {
			return nil, err
		}
		page, err := parsePage(path, string(text))
		if err != nil {
			return nil, err
		}
		pages = append(pages, page)
	}
	return pages, nil
}

func parsePage(path, text string) (Page, error) {
	page := Page{Path: path}
	var open *Block
	var setup []string
	for i, text := range strings.Split(text, "\n") {
		place := fmt.Sprintf("%s:%d", path, i+1)
		language, isFence := strings.CutPrefix(text, "```")
		switch {
		case open != nil && isFence:
			page.Blocks = append(page.Blocks, *open)
			open = nil
		case open != nil:
			open.Lines = append(open.Lines, Line{place, text})
		case isFence && !slices.Contains(languages, language):
			return page, fmt.Errorf("%s: the block needs one of the languages %v", place, languages)
		case isFence:
			open = &Block{Language: language, Setup: setup}
			setup = nil
		case setup != nil:
			return page, fmt.Errorf("%s: a block must follow the test comment", place)
		case setupLine.MatchString(text):
			setup = strings.Split(setupLine.FindStringSubmatch(text)[1], "; ")
		default:
			for _, m := range codeSpan.FindAllStringSubmatch(text, -1) {
				page.Spans = append(page.Spans, Line{place, m[1]})
			}
		}
	}
	if open != nil {
		return page, fmt.Errorf("%s: the last block is not closed", path)
	}
	return page, nil
}

// Text returns the contents of the block.
func (b Block) Text() string {
	var text strings.Builder
	for _, line := range b.Lines {
		text.WriteString(line.Text + "\n")
	}
	return text.String()
}
