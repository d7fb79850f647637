package runner

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"maps"
	"reflect"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform"
	textfile "carbonio-check/platform/text"
)

// MaxNodes is the largest number of nodes whose observations can be judged together.
// It also limits the nodes that a file may name, because judges produce findings for each of them.
const MaxNodes = 10_000

const (
	// maxTargetsPerNode limits the targets of all probes of one node.
	// A target takes little space in a file, but much more in memory.
	maxTargetsPerNode = 100_000
	// minCachedObservationBytes is the size from which a Reader shares identical observation data between nodes.
	minCachedObservationBytes = 1 << 10
)

// A Reader reads observations files. The zero value is ready to use.
// Use one Reader for all files of a platform, so that their common topology and data are decoded only once.
type Reader struct {
	lastTopology     platform.Topology
	lastTopologyLine []byte
	lineBuffer       []byte
	// dataCache holds the large observations read so far.
	// Its key is the hash of an observation's JSON line, from the field "data" to the end.
	dataCache map[[sha256.Size]byte]checks.Observation
	// paramsCache holds the large parameters read so far, such as a list of all nodes, by their hash.
	paramsCache map[[sha256.Size]byte]json.RawMessage
}

// Read reads an observations file, or several concatenated ones, and returns the run of each node.
//
// Damage within one node's part of the file is recorded in the field Fault of that node's run, and does not affect
// other nodes. The returned error describes damage that belongs to no node. The readable runs are returned even with
// such an error. The parameter name is the file name to show in messages.
func (r *Reader) Read(name string, input io.Reader) ([]Node, error) {
	parser := fileParser{Reader: r, fileName: name}
	lines := bufio.NewReader(textfile.NewUTF8Reader(input))
	blankLines := 0

	for {
		line, err := readBoundedLine(lines, r.lineBuffer[:0])
		r.lineBuffer = line
		parser.lineNumber++

		if line = bytes.Trim(line, textfile.ByteOrderMark+" \t\r\n"); len(line) > 0 {
			parser.parseLine(line)
		} else {
			blankLines++
		}

		switch {
		case blankLines > maxTargetsPerNode:
			parser.endNodeSection()
			parser.addFileError(parser.lineNumber, "the file has more than %d empty lines", maxTargetsPerNode)
			return parser.runs, errors.Join(parser.fileErrors...)

		case len(parser.runs) > MaxNodes:
			parser.endNodeSection()
			parser.addFileError(parser.lineNumber, "the file contains observations of more than %d nodes", MaxNodes)
			return nil, errors.Join(parser.fileErrors...)

		case errors.Is(err, bufio.ErrTooLong):
			parser.rejectLongLine()

		case errors.Is(err, io.EOF):
			parser.endNodeSection()
			if parser.hasReadNothing() {
				parser.addFileError(0, "the file contains no observations")
			}
			return parser.runs, errors.Join(parser.fileErrors...)

		case err != nil:
			parser.endNodeSection()
			parser.addFileError(0, "%w", err)
			return parser.runs, errors.Join(parser.fileErrors...)
		}
	}
}

// readBoundedLine reads the next line into buffer, which must be empty, and returns the line. For a line longer than
// maxFileLineBytes it returns bufio.ErrTooLong, and the next call continues after that line.
func readBoundedLine(input *bufio.Reader, buffer []byte) ([]byte, error) {
	isTooLong := false
	for {
		chunk, err := input.ReadSlice('\n')
		isTooLong = isTooLong || len(buffer)+len(chunk) > maxFileLineBytes
		if !isTooLong {
			buffer = append(buffer, chunk...)
		}

		if errors.Is(err, bufio.ErrBufferFull) {
			continue
		}
		// Report an overlong line even at the end of the file. The next call then reports io.EOF.
		if isTooLong {
			return nil, bufio.ErrTooLong
		}
		return buffer, err
	}
}

// A fileParser holds the state of reading one file. The lines from a header to its trailer are a section,
// which holds the run of one node.
type fileParser struct {
	*Reader
	fileName   string
	lineNumber int
	runs       []Node
	fileErrors []error // the errors that cannot be attributed to one node's part of the file

	// state and the following fields describe the current section, which is one node's part of the file.
	state  nodeSectionState
	digest hash.Hash
	// rawPlannedLine is the line that lists the planned targets. It is decoded only if the file is damaged.
	rawPlannedLine []byte
	targetCount    int // the number of probe targets read so far for the current node
	// oldFormatLines collects one node's lines in the format of an earlier release, to be converted together.
	oldFormatLines [][]byte
}

// A nodeSectionState says whether a fileParser is before, inside or after a section, which is one node's part of a
// file.
type nodeSectionState int

const (
	nodeSectionNotStarted nodeSectionState = iota // before the first header, or after an unreadable header
	nodeSectionOpen                               // between a header and its trailer
	// nodeSectionAfterBadLine means that the previous line was an unreadable observation. If no further line follows,
	// the file counts as truncated.
	nodeSectionAfterBadLine
	nodeSectionComplete // directly after a trailer
)

func (p *fileParser) isInSection() bool {
	return p.state == nodeSectionOpen || p.state == nodeSectionAfterBadLine
}

func (p *fileParser) hasReadNothing() bool { return len(p.runs) == 0 && len(p.fileErrors) == 0 }

// runBeingParsed returns the run of the node whose lines are being read.
func (p *fileParser) runBeingParsed() *Node { return &p.runs[len(p.runs)-1] }

// addFileError records an error that cannot be attributed to one node's part of the file.
// A lineNumber of 0 means the whole file.
func (p *fileParser) addFileError(lineNumber int, format string, args ...any) {
	location := p.fileName
	if lineNumber > 0 {
		location = fmt.Sprintf("%s:%d", p.fileName, lineNumber)
	}
	p.fileErrors = append(p.fileErrors, fmt.Errorf("%s: "+format, append([]any{location}, args...)...))
}

// markNodeDamaged records damage to the current node's part of the file. Only the first fault is kept.
func (p *fileParser) markNodeDamaged(format string, args ...any) {
	if run := p.runBeingParsed(); run.Fault == "" {
		run.Fault = fmt.Sprintf(format, args...)
	}
}

var (
	// headerPrefix identifies a header at the start of a line.
	headerPrefix = []byte(`{"schema":`)
	// midLineHeaderPrefix identifies a file header in the middle of a line. That happens if files are concatenated and
	// the earlier file was cut off within a line.
	midLineHeaderPrefix = []byte(`{"schema":"carbonio-check/observations/`)
)

// parseLine processes one line that is not blank.
func (p *fileParser) parseLine(line []byte) {
	// Look for the header of a second file within this line.
	// That is rare, so test with the fast Contains before searching with the slow LastIndex.
	if bytes.Contains(line[1:], midLineHeaderPrefix) {
		headerStart := bytes.LastIndex(line, midLineHeaderPrefix)
		p.parseLine(line[:headerStart])
		p.startNodeSection(line[headerStart:])
		return
	}

	switch {
	case bytes.HasPrefix(line, headerPrefix):
		p.startNodeSection(line)
	case len(p.oldFormatLines) > 0:
		p.oldFormatLines = append(p.oldFormatLines, bytes.Clone(line))
	case !p.isInSection():
		p.rejectIfNotText(string(line))
		p.rejectStrayLine()
	case bytes.HasPrefix(line, []byte(`{"trailer":`)):
		p.verifyTrailer(line)
	default:
		p.parseBodyLine(line)
	}
}

// parseBodyLine processes a line between the header and the trailer of a section.
func (p *fileParser) parseBodyLine(line []byte) {
	switch {
	case bytes.HasPrefix(line, []byte(`{"topology":`)):
		p.parseTopology(line)
	case bytes.HasPrefix(line, []byte(`{"planned":`)):
		p.rawPlannedLine = append(p.rawPlannedLine[:0], line...)
	default:
		p.parseObservation(line)
	}
	p.addToDigest(line)
}

func (p *fileParser) addToDigest(line []byte) {
	p.digest.Write(line)
	p.digest.Write([]byte{'\n'})
}

// startNodeSection ends the previous node's part of the file, and starts the part that has this header.
func (p *fileParser) startNodeSection(headerLine []byte) {
	p.endNodeSection()
	if fileUpgradeBySchema[readFormatVersion(headerLine)] != nil {
		p.oldFormatLines = [][]byte{bytes.Clone(headerLine)}
		return
	}

	run, err := parseHeader(headerLine)
	if err != nil {
		p.addFileError(p.lineNumber, "%w", err)
		return
	}
	run.File = p.fileName
	p.runs = append(p.runs, run)

	p.state = nodeSectionOpen
	p.digest = sha256.New()
	p.rawPlannedLine = p.rawPlannedLine[:0]
	p.targetCount = 0
	p.addToDigest(headerLine)
}

// endNodeSection ends the current node's part of the file, if there is one.
// A part that lacks its trailer line is marked as truncated.
func (p *fileParser) endNodeSection() {
	if lines := p.oldFormatLines; len(lines) > 0 {
		p.oldFormatLines = nil
		for _, line := range upgradeLinesToCurrentSchema(lines) {
			p.parseLine(line)
		}
	}

	if p.isInSection() {
		p.rejectDuplicateObservations()
		run := p.runBeingParsed()
		run.Cut = run.Fault == ""
		p.markNodeDamaged("the file is truncated (its last line is missing)")
		p.loadPlanIfDamaged()
	}
	if len(p.runs) > 0 {
		p.runBeingParsed().upgradeMailFlow()
	}
	p.state = nodeSectionNotStarted
}

// loadPlanIfDamaged decodes the planned targets of a node whose part of the file is damaged, so that Merge can tell
// which observations are missing.
func (p *fileParser) loadPlanIfDamaged() {
	run := p.runBeingParsed()
	if run.Fault == "" {
		return
	}

	var plan plannedTargetsLine
	if json.Unmarshal(p.rawPlannedLine, &plan) == nil && plan.countTargets() <= maxTargetsPerNode {
		run.Planned = plan.expand()
		return
	}

	// The list of planned targets is lost, so record a planning failure for each probe that the file's header names.
	for key := range maps.Clone(run.Planned) {
		subject, kind, _ := strings.Cut(key, ".")
		run.Planned.addPlanFailure(subject, kind)
	}
}

// parseTopology decodes a line that holds the platform's topology, and stores the topology in the current node's run.
// If the previous node had an identical line, the topology of that node is reused.
func (p *fileParser) parseTopology(line []byte) {
	if !bytes.Equal(line, p.lastTopologyLine) {
		var decoded topologyLine
		if err := json.Unmarshal(line, &decoded); err != nil {
			p.markNodeDamaged("the topology is unreadable: %v", err)
			return
		}

		topology := decoded.Topology
		if len(topology.Nodes) > MaxNodes {
			p.markNodeDamaged("the file exceeds the limit of %d nodes", MaxNodes)
			return
		}
		if topology.Inventory != nil {
			// Hide the inventory values that no check needs. Releases up to 0.2.0 stored them in the file.
			topology.Inventory = topology.Inventory.WithOnlyNeededValues()
		}

		p.lastTopology = shareEqualParts(topology, p.lastTopology)
		p.lastTopologyLine = bytes.Clone(line)
	}
	p.runBeingParsed().Scope.Topology = p.lastTopology
}

// shareEqualParts returns the topology with the memory of the previous one wherever the two are equal. Before the
// installation they often differ in one address, because a node resolves its own name to a loopback address.
func shareEqualParts(topology, previous platform.Topology) platform.Topology {
	if reflect.DeepEqual(topology.Inventory, previous.Inventory) {
		topology.Inventory = previous.Inventory
	}
	if reflect.DeepEqual(topology.HostList, previous.HostList) {
		topology.HostList = previous.HostList
	}
	for i := range min(len(topology.Nodes), len(previous.Nodes)) {
		if reflect.DeepEqual(&topology.Nodes[i], &previous.Nodes[i]) {
			topology.Nodes[i] = previous.Nodes[i]
		}
	}
	return topology
}

// rejectIfNotText records an error if the file starts with a line that is compressed, or is not UTF-8 text.
func (p *fileParser) rejectIfNotText(line string) {
	if !p.hasReadNothing() {
		return
	}

	if err := textfile.RejectCompressed(p.fileName, line); err != nil {
		p.fileErrors = append(p.fileErrors, err)
	} else if problem, found := textfile.FindInvalidUTF8(line); found {
		problem.Line = p.lineNumber
		p.fileErrors = append(p.fileErrors, problem.AsFileError(p.fileName))
	}
}

// rejectStrayLine handles a line that is not between a header and its trailer.
// Only the first of several such lines causes an error.
func (p *fileParser) rejectStrayLine() {
	switch {
	case p.state == nodeSectionComplete:
		p.addFileError(p.lineNumber,
			"unexpected data follows the observations of %s", p.runBeingParsed().Name())
	case p.hasReadNothing():
		p.addFileError(p.lineNumber,
			"not an observations file: the first line must be the unmodified header from carbonio-check observe (not reformatted or sorted by jq or an editor)")
	}
	p.state = nodeSectionNotStarted
}

// rejectLongLine handles a line that exceeds maxFileLineBytes.
func (p *fileParser) rejectLongLine() {
	switch {
	case len(p.oldFormatLines) > 0:
		// These lines have the format of an earlier release, and are converted later. Store invalid JSON in place of
		// the overlong line, so that the converted file still counts as damaged.
		p.oldFormatLines = append(p.oldFormatLines, []byte("{"))
	case !p.isInSection():
		p.rejectStrayLine()
	default:
		p.markNodeDamaged("a line exceeds the limit of %d bytes", maxFileLineBytes)
	}
}

// verifyTrailer completes the current node's part of the file, and compares its observation count and digest with those
// in the trailer line.
func (p *fileParser) verifyTrailer(line []byte) {
	p.rejectPrecedingBadLine()
	p.state = nodeSectionComplete

	var decoded struct{ Trailer FileTrailer }
	err := json.Unmarshal(line, &decoded)
	written := decoded.Trailer

	run := p.runBeingParsed()
	actual := FileTrailer{Observations: len(run.Observations), Digest: formatDigest(p.digest)}
	if written != actual {
		p.rejectDuplicateObservations()
	}

	switch {
	case err != nil:
		p.markNodeDamaged("the last line is unreadable")
	case written.Observations != actual.Observations:
		p.markNodeDamaged("the file was modified (the number of records is %d, but %d were written)",
			actual.Observations, written.Observations)
	case written.Digest != actual.Digest:
		p.markNodeDamaged("the file was modified after it was written")
	}

	run.digest = actual.Digest
	p.loadPlanIfDamaged()
}

// rejectDuplicateObservations marks the current node's run as faulty if it has two observations of one probe and
// target. Only a damaged file can have such duplicates, so intact files need not be searched.
func (p *fileParser) rejectDuplicateObservations() {
	found := map[observationKey]bool{}
	for _, observation := range p.runBeingParsed().Observations {
		key := newObservationKey(observation)
		key.target.Node = "" // The name and address alone identify a target.
		if found[key] {
			p.markNodeDamaged("the file was modified (the record %s %s appears twice)",
				observation.Subject, observation.Target.Name)
			return
		}
		found[key] = true
	}
}

// rejectPrecedingBadLine marks the current node's run as faulty if the previous line was an unreadable observation.
// Truncation can damage only the last line of a file, so a bad line in the middle means that the file was modified.
func (p *fileParser) rejectPrecedingBadLine() {
	if p.state == nodeSectionAfterBadLine {
		p.markNodeDamaged("a line is not a valid record")
	}
	p.state = nodeSectionOpen
}

// parseObservation adds the observation on this line to the current run.
func (p *fileParser) parseObservation(line []byte) {
	p.rejectPrecedingBadLine()

	observation, err := p.decodeObservation(line)
	if err != nil {
		p.state = nodeSectionAfterBadLine
		return
	}
	p.targetCount += 1 + observation.Alike.Count()

	run := p.runBeingParsed()
	switch {
	case p.targetCount > maxTargetsPerNode:
		p.markNodeDamaged("the file exceeds the limit of %d targets", maxTargetsPerNode)
	case normalizeNodeName(observation.Vantage) != run.Name():
		p.markNodeDamaged("a record from %q is mixed with those from %q", observation.Vantage, run.Name())
	default:
		observation.Vantage = run.Name()
		observation.Target.Ask = p.shareParams(observation.Target.Ask)
		run.Observations = append(run.Observations, observation)
	}
}

// shareParams returns params, or an equal value that was read earlier, so that large parameters are stored only once.
func (r *Reader) shareParams(params json.RawMessage) json.RawMessage {
	if len(params) < minCachedObservationBytes {
		return params
	}
	if r.paramsCache == nil {
		r.paramsCache = map[[sha256.Size]byte]json.RawMessage{}
	}

	digest := sha256.Sum256(params)
	if r.paramsCache[digest] == nil {
		r.paramsCache[digest] = params
	}
	return r.paramsCache[digest]
}

// decodeObservation returns the observation on the line. Many nodes record identical large data, which is decoded only
// once. If an earlier line had the same data, the function decodes only the fields before "data", and takes the
// remaining fields from the earlier observation.
func (r *Reader) decodeObservation(line []byte) (checks.Observation, error) {
	var observation checks.Observation

	beforeData, fromData, _ := bytes.Cut(line, []byte(`,"data":`))
	if len(fromData) < minCachedObservationBytes {
		err := json.Unmarshal(line, &observation)
		return observation, err
	}

	digest := sha256.Sum256(fromData)
	cached, isCached := r.dataCache[digest]
	if isCached && json.Unmarshal(append(slices.Clip(beforeData), '}'), &observation) == nil {
		observation.Data = cached.Data
		observation.Unseen = cached.Unseen
		observation.Alike = cached.Alike
		return observation, nil
	}

	if err := json.Unmarshal(line, &observation); err != nil {
		return observation, err
	}
	if r.dataCache == nil {
		r.dataCache = map[[sha256.Size]byte]checks.Observation{}
	}
	r.dataCache[digest] = observation
	return observation, nil
}
