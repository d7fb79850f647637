# A small set: each linter has found something here, and none is about taste.
version: "2"
run:
  build-tags: [real, long, soak]
  allow-parallel-runners: true
linters:
  default: none
  enable:
    - contextcheck # a context that is there is passed on
    - errcheck
    - errorlint    # errors are compared through what they wrap
    - forbidigo    # a test skips only through fixtures/need
    - govet
    - ineffassign
    - modernize
    - perfsprint
    - staticcheck
    - unparam
    - unused
    - wastedassign
  settings:
    forbidigo:
      forbid: [{pattern: '^(t|tb|f)\.Skip(f|Now)?$', msg: use the package fixtures/need}]
    staticcheck:
      checks: [all, -ST1000, -ST1003, -ST1016, -ST1020, -ST1021, -ST1022, -QF1001, -QF1008]
    modernize:
      disable: [stringsbuilder] # a dozen strings
    perfsprint:
      concat-loop: false # as above
      string-format: false # a template reads better
  exclusions:
    presets: [std-error-handling]
    rules:
      - path: _test\.go
        linters: [contextcheck, errcheck, unparam, perfsprint]
      - path: ^(cli/demo.go|fixtures/) # a demo server lives as long as the demo
        linters: [contextcheck]
      - path: ^fixtures/(need|real)/
        linters: [forbidigo]
      - linters: [errcheck]
        text: Error return value of `(fmt\.Fprint.*|.*\.Close)` is not checked
formatters:
  enable: [gofumpt]
  settings:
    gofumpt: {module-path: carbonio-check}
