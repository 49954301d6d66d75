# Limits are where to look twice, not walls: a //nolint with its reason is an answer.
version: "2"

run:
  tests: true

linters:
  default: standard # errcheck, govet, ineffassign, staticcheck, unused
  enable:
    - bodyclose
    - copyloopvar
    - errorlint
    - fatcontext
    - funlen
    - gochecknoinits
    - lll
    - makezero
    - misspell
    - modernize
    - nakedret
    - nilerr
    - nolintlint
    - revive
    - sloglint
    - unconvert
    - unparam
    - usestdlibvars
    - usetesting
    - wastedassign
  settings:
    errcheck:
      exclude-functions:
        # What a person is told on a terminal is lost with the terminal.
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
    funlen:
      lines: 70
      statements: -1
      ignore-comments: true
    govet:
      enable: [nilness, unusedwrite]
    lll:
      line-length: 100
      tab-width: 1
    modernize:
      disable:
        - stringsbuilder # a few short texts read better with +=
        - slicesbackward # a mutant of the node patches such a loop
    nolintlint:
      require-explanation: true
      require-specific: true
    revive:
      # That packages and exported names have comments is checked in e2e/project.
      rules:
        - name: blank-imports
        - name: bool-literal-in-expr
        - name: context-as-argument
        - name: context-keys-type
        - name: deep-exit
        - name: dot-imports
        - name: early-return
        - name: empty-block
        - name: error-naming
        - name: error-return
        - name: error-strings
        - name: errorf
        - name: identical-branches
        - name: increment-decrement
        - name: indent-error-flow
        - name: range
        - name: receiver-naming
        - name: superfluous-else
        - name: time-equal
        - name: time-naming
        - name: unexported-return
        - name: unnecessary-stmt
        - name: unreachable-code
        - name: var-declaration
        - name: waitgroup-by-value
    staticcheck:
      # Those that are off by default, and QF1008: naming an embedded field can be clearer.
      # S1005: errcheck wants to see that the error of a channel is dropped on purpose.
      checks: [all, -QF1008, -S1005, -ST1000, -ST1003, -ST1016, -ST1020, -ST1021, -ST1022]
    sloglint:
      no-global: all
      context: ""
  exclusions:
    generated: strict
    rules:
      # Close is deferred where something was only read, or is given up; what is written is closed
      # with its error.
      - linters: [errcheck]
        source: "\\.Close\\(\\)$"
      # A test may be long where its table is, and closes what it likes.
      - path: _test\.go
        linters: [funlen, unparam]
      - path: _test\.go
        linters: [errcheck]
        source: "Close\\(\\)"
      # A helper of a test takes the test first.
      - path: _test\.go
        linters: [revive]
        text: context-as-argument
      # Tables and stories in tests read better in one line.
      - path: _test\.go
        linters: [lll]
        source: "`"

formatters:
  enable: [gofmt]

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
