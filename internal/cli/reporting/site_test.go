package reporting

// This file runs scheduled runs over recorded observations, in simulated time, against a mail server, a webhook and a
// monitor on loopback.

import (
	"compress/gzip"
	"context"
	"crypto/sha256"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"mime/quotedprintable"
	"net"
	"net/http"
	"net/http/httptest"
	"net/mail"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/fixtures/fakemail"
	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/cli/notify"
	"carbonio-check/internal/cli/observe"
	"carbonio-check/internal/cli/records"
	"carbonio-check/internal/model/runkind"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/runner"
	"carbonio-check/subjects"
)

const day = 24 * time.Hour

var firstMorning = time.Date(2027, 1, 4, 6, 20, 0, 0, time.UTC)

// An inbox holds what the servers have received.
type inbox struct {
	mails []receivedMail
	posts []string
	// heartbeats holds the method, path and body of each request to the monitor.
	heartbeats []string
}

type receivedMail struct{ subject, body string }

func (i inbox) subjects() []string {
	return xslices.Map(i.mails, func(received receivedMail) string { return received.subject })
}

type servers struct {
	mailAddress, webURL string

	mu sync.Mutex
	inbox
	// mailReplies are the replies to the next RCPT commands, and webhookStatuses those to the next posts.
	mailReplies     []string
	webhookStatuses []int
}

func startServers(t *testing.T) *servers {
	t.Helper()
	s := &servers{}

	web := httptest.NewTLSServer(http.HandlerFunc(s.serveHTTP))
	t.Cleanup(web.Close)
	s.webURL = web.URL
	certificate := filepath.Join(t.TempDir(), "ca.pem")
	require.NoError(t, os.WriteFile(certificate, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: web.Certificate().Raw}), 0o600))
	t.Setenv("SSL_CERT_FILE", certificate)

	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { listener.Close() })
	s.mailAddress = listener.Addr().String()

	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			fakemail.Server{Name: "smtp.example.net", Port: 25, Take: s.takeMail, Intercept: s.interceptMail}.ServeConn(conn)
			conn.Close()
		}
	}()
	return s
}

func (s *servers) serveHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()

	body, _ := io.ReadAll(r.Body)
	switch {
	case r.URL.Path == "/moved":
		http.Redirect(w, r, "/elsewhere", http.StatusFound)
	case r.URL.Path != "/webhook":
		s.heartbeats = append(s.heartbeats, r.Method+" "+r.URL.Path+string(body))
	case len(s.webhookStatuses) > 0:
		w.WriteHeader(s.webhookStatuses[0])
		s.webhookStatuses = s.webhookStatuses[1:]
	default:
		var post struct{ Text string }
		_ = json.Unmarshal(body, &post)
		s.posts = append(s.posts, post.Text)
	}
}

func (s *servers) interceptMail(command string) (reply string) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if strings.HasPrefix(command, "RCPT") && len(s.mailReplies) > 0 {
		reply, s.mailReplies = s.mailReplies[0], s.mailReplies[1:]
	}
	return reply
}

func (s *servers) takeMail(text string) {
	s.mu.Lock()
	defer s.mu.Unlock()

	received := receivedMail{subject: "(unreadable)"}
	if message, err := mail.ReadMessage(strings.NewReader(strings.ReplaceAll(text, "\n..", "\n."))); err == nil {
		body, _ := io.ReadAll(quotedprintable.NewReader(message.Body))
		hostname, _ := os.Hostname()
		subject := strings.Replace(message.Header.Get("Subject"), " "+hostname+":", " mail.example.com:", 1)
		received = receivedMail{subject, strings.ReplaceAll(string(body), "\r\n", "\n")}
	}
	s.mails = append(s.mails, received)
}

// failNext sets the errors that the servers return before they work again.
func (s *servers) failNext(mailReplies []string, webhookStatuses []int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.mailReplies, s.webhookStatuses = mailReplies, webhookStatuses
}

func (s *servers) takeInbox() (received inbox) {
	s.mu.Lock()
	defer s.mu.Unlock()
	received, s.inbox = s.inbox, inbox{}
	return received
}

// A scene is the state of the server, as a recording with some edits. The files in testdata/scheduled are the output of
// "observe all" and "observe outages" on the look-alike of fixtures/real.
type scene struct {
	recording string
	edits     []func(text string) string
	// donor supplies the observation whose line starts with donorPrefix. It may be nil.
	donor       *scene
	donorPrefix string
	// only names the checks of a run that does not have all.
	only []string
	// takes is the duration of a look.
	takes time.Duration
	// err is that of a look that fails.
	err error
}

var (
	healthy         = scene{recording: "healthy"}
	postfixStopped  = scene{recording: "postfix-stopped"}
	filesStopped    = scene{recording: "files-stopped"}
	ldapStopped     = scene{recording: "ldap-stopped"}
	mailboxStarting = scene{recording: "mailbox-starting"}
)

func (s scene) replacing(pattern, replacement string) scene {
	expression := regexp.MustCompile(pattern)
	s.edits = append(slices.Clip(s.edits), func(text string) string {
		if !expression.MatchString(text) {
			panic("the recording " + s.recording + " has no match for " + pattern)
		}
		return expression.ReplaceAllString(text, replacement)
	})
	return s
}

func (s scene) withObservationsOf(donor scene, linePrefix string) scene {
	s.donor, s.donorPrefix = &donor, linePrefix
	return s
}

// withDiskAt returns the scene with a root file system of 100 GB, of which the given percentage is used.
func (s scene) withDiskAt(percent int) scene {
	return s.replacing(`("name":"/",.*"total"):\d+,"free":\d+`, fmt.Sprintf(`$1:100000000000,"free":%d000000000`, 100-percent))
}

// withCertificateUntil returns the scene with a certificate for webmail that is valid for 90 days.
func (s scene) withCertificateUntil(end time.Time) scene {
	from, until := end.Add(-90*day).Format(time.RFC3339), end.Format(time.RFC3339)
	return s.replacing(`("subject":"CN=webmail[^{}]*"from"):"[^"]+","until":"[^"]+"([^{}]*"end"):"[^"]+","life":\d+`,
		fmt.Sprintf(`$1:%q,"until":%q$2:%q,"life":90`, from, until, until))
}

var timePattern = regexp.MustCompile(`20\d\d-\d\d-\d\dT[\d:.]+Z`)

// observedNow returns the scene's observations, with all their times moved so that the run has just started.
func (s scene) observedNow(t *testing.T, selection string) string {
	t.Helper()
	file, err := os.Open(filepath.Join("testdata/scheduled", selection+"-"+s.recording+".jsonl.gz"))
	require.NoError(t, err)
	defer file.Close()
	reader, err := gzip.NewReader(file)
	require.NoError(t, err)
	content, err := io.ReadAll(reader)
	require.NoError(t, err)

	parse := func(text string) time.Time {
		at, err := time.Parse(time.RFC3339, text)
		require.NoError(t, err)
		return at
	}
	shift := time.Since(parse(timePattern.FindString(string(content))))
	text := timePattern.ReplaceAllStringFunc(string(content), func(at string) string { return parse(at).Add(shift).Format(time.RFC3339Nano) })
	for _, edit := range s.edits {
		text = edit(text)
	}
	if s.donor != nil {
		line := regexp.MustCompile("(?m)^" + regexp.QuoteMeta(s.donorPrefix) + ".*")
		text = line.ReplaceAllLiteralString(text, line.FindString(s.donor.observedNow(t, selection)))
	}

	trailer := strings.LastIndex(text, `{"trailer"`)
	digest := fmt.Sprintf("sha256:%x", sha256.Sum256([]byte(text[:trailer])))
	return text[:trailer] + regexp.MustCompile(`sha256:\w+`).ReplaceAllString(text[trailer:], digest)
}

// The sections of the configuration. The skipped checks warn about the machine on which the recordings were made.
const (
	mailSection      = "  mail: {server: 'smtp://MAIL', from: alerts@example.net, to: [ann@example.net]}\n"
	webhookSection   = "  webhook: {url: {file: webhook}}\n"
	heartbeatSection = "  heartbeat: {url: {file: daily}, outages_url: {file: outages}}\n"
	skipSection      = "skip: [{check: system.cpu, reason: test}, {check: clock, reason: test}, {check: network.outbound, reason: test}]\n"

	mailOnlyConfig = skipSection + "notify:\n" + mailSection + heartbeatSection
	fullConfig     = mailOnlyConfig + webhookSection
)

// A site is a server with its timers.
type site struct {
	*servers
	t   *testing.T
	dir string
	env app.Env
	// These are the flags of the next runs, and what the command knows of their configuration.
	configName string
	configErr  error
	opts       Options
	deadline   time.Duration
}

// simulate runs the test in simulated time, which starts at firstMorning.
func simulate(t *testing.T, config string, test func(*testing.T, *site)) {
	t.Helper()
	suite, err := subjects.Assemble()
	require.NoError(t, err)
	s := &site{servers: startServers(t), dir: t.TempDir(), configName: "config.yaml", env: app.Env{Suite: suite}}
	require.NoError(t, os.Chmod(s.dir, 0o700)) // A state that a group can write is not trusted.
	t.Setenv(spareStateVariable, filepath.Join(s.dir, "spare"))
	s.opts = Options{
		Outputs:             []string{"tty"},
		Notify:              true,
		StateDir:            filepath.Join(s.dir, "state"),
		RemindAfter:         7 * day,
		RemindOfOutageAfter: Daily,
	}

	synctest.Test(t, func(t *testing.T) {
		s.t = t
		for _, name := range []string{"webhook", "daily", "outages", "moved"} {
			s.write(name, s.webURL+"/"+name)
		}
		s.configure(config)

		s.wait(time.Until(firstMorning))
		test(t, s)
	})
}

// wait lets simulated time pass.
func (*site) wait(duration time.Duration) { <-time.After(duration) }

func (s *site) write(name, content string) {
	require.NoError(s.t, os.WriteFile(filepath.Join(s.dir, name), []byte(content), 0o600))
}

func (s *site) configure(config string) {
	s.write(s.configName, strings.Replace(config, "MAIL", s.mailAddress, 1))
}

func (s *site) configPath() string { return filepath.Join(s.dir, s.configName) }

// A runResult is all that a run has done.
type runResult struct {
	inbox
	stdout, stderr string
	err            error
	looks          int
	took           time.Duration
}

// daily runs the daily timer's command. Each look sees the next scene, and the last one stays.
func (s *site) daily(scenes ...scene) runResult {
	return s.run(s.t.Context(), notify.NodeTimer, scenes)
}

func (s *site) outages(scenes ...scene) runResult {
	return s.run(s.t.Context(), notify.OutagesTimer, scenes)
}

func (s *site) run(ctx context.Context, timer notify.Timer, scenes []scene) runResult {
	var result runResult
	var stdout, stderr strings.Builder
	env, opts := s.env, s.opts
	env.Stdout, env.Stderr = &stdout, &stderr
	opts.IsFleet = timer == notify.FleetTimer
	selection := runner.AllChecksKeyword
	if timer == notify.OutagesTimer {
		selection, opts.Kind = observe.OutagesKeyword, runkind.Outages
	}
	configPaths := []string{s.configPath()}

	look := func(context.Context, time.Duration) (Outcome, error) {
		seen := scenes[min(result.looks, len(scenes)-1)]
		result.looks++
		if seen.err != nil {
			return Outcome{}, seen.err
		}

		env.Stdin = strings.NewReader(seen.observedNow(s.t, selection))
		record, err := records.Read(env, []string{"-"}, records.ReadOptions{ConfigPaths: configPaths})
		if err != nil {
			return Outcome{}, err
		}
		if seen.only != nil {
			record.Asked, err = runner.Select(env.Suite, seen.only)
		}
		s.wait(seen.takes)
		return Outcome{Report: Build(env.Suite, record, configPaths, opts), Nodes: record.Nodes()}, err
	}

	started := time.Now()
	result.err = PublishAndNotify(ctx, env, opts, Job{Command: fmt.Sprint(timer, scenes[0].only), ConfigPaths: configPaths, ConfigErr: s.configErr, Deadline: s.deadline, Look: look})
	result.took = time.Since(started)
	result.inbox, result.stdout, result.stderr = s.takeInbox(), stdout.String(), stderr.String()
	return result
}

// every runs once for each scene, at the given interval, and returns the subjects with the time at which their run was due.
func (s *site) every(interval time.Duration, run func(...scene) runResult, scenes ...scene) []string {
	var subjects []string
	for i, seen := range scenes {
		result := run(seen)
		for _, subject := range result.subjects() {
			subjects = append(subjects, fmt.Sprintf("%d %s", i+1, subject))
		}
		s.wait(interval - result.took)
	}
	return subjects
}
