# Downloads repomd.xml of every enabled repository with dnf's library, which applies the repository's proxy, login and
# certificates. Unlike the dnf command, the library writes no log and no cache. The only files are unnamed temporary ones.
# If the repository has the option repo_gpgcheck, gpgv then verifies the file.
#
# The first argument is the time limit in seconds. Any further arguments are IDs: only these repositories are then
# examined, and their package lists are searched for Carbonio.
#
# Each repository gets a process, because the library blocks all threads. Before each download the process prints the
# result that holds if it runs out of time, so the last line of a repository counts. download_dnf.go reads the lines.
#
# The script runs after dnfconf.Preamble, which imports dnf and defines read_configuration.
import base64, bz2, errno, gzip, json, logging, lzma, os, re, signal, socket, subprocess, sys, tempfile, threading, time
import urllib.parse

MAX_MIRRORS = 3
MAX_INDEX_BYTES = 32 << 20
MAX_STATUS_LINES = 16
HEAD_START = 0.5
CONNECT_TIMEOUT = 8
DEFAULT_PORTS = {"http": 80, "https": 443}

substitute = dnf.repo.libdnf.conf.ConfigParser.substitute


class DownloadError(Exception):
    pass


def report(result):
    os.write(1, ("\n" + json.dumps(result) + "\n").encode())


def download(repo, url):
    file = tempfile.TemporaryFile()
    try:
        repo._repo.downloadUrl(url, file.fileno())
    except (RuntimeError, dnf.repo.libdnf.error.Error) as error:
        raise DownloadError(str(error))
    file.seek(0)
    return file


def read_text(file):
    return file.read(1 << 20).decode(errors="replace")


def append_path(base, path):
    base, mark, query = base.partition("?")
    return ("file://" if base.startswith("/") else "") + base.rstrip("/") + "/" + path + mark + query


def list_mirrors(repo, url):
    text = read_text(download(repo, url))
    urls = re.findall(r">\s*(https?://[^<]+)/repodata/repomd\.xml\s*<", text)
    urls = urls or re.findall(r"(?m)^\s*((?:https?|file)://\S+)", text)
    if not urls:
        raise DownloadError("the list of mirrors is empty")
    return [substitute(url, base.conf.substitutions) for url in urls]


def offers_carbonio(repo, base_url, repomd):
    match = re.search(r'href="([^"]*primary\.xml(\.gz|\.xz|\.bz2)?)"', repomd)
    if not match:
        return False
    file = download(repo, append_path(base_url, match.group(1)))
    decompress = {".gz": gzip.open, ".xz": lzma.open, ".bz2": bz2.open}.get(match.group(2), lambda plain: plain)
    return b"<name>carbonio-core</name>" in decompress(file).read(MAX_INDEX_BYTES)


# Returns the status lines that matter, without the names of the keys' owners.
def run_gpgv(keyrings, signature, repomd):
    files = keyrings + [signature, repomd]
    paths = ["/dev/fd/%d" % file.fileno() for file in files]
    options = [word for path in paths[:-2] for word in ("--keyring", path)]
    output = subprocess.run(["gpgv", "--homedir", "/", "--ignore-time-conflict", "--status-fd", "1"] + options + paths[-2:],
                            pass_fds=[file.fileno() for file in files], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL).stdout
    lines = re.findall(r"(?m)^\[GNUPG:\] (?:VALIDSIG .*|(?:\w+SIG|NO_PUBKEY|NODATA) \w+)", output.decode(errors="replace"))
    return "\n".join(lines) if len(lines) <= MAX_STATUS_LINES else ""


def download_keys(repo, signature):
    keyring = tempfile.TemporaryFile()
    for url in repo.gpgkey:
        try:
            content = download(repo, url).read(1 << 20)
        except DownloadError:
            signature["key_unavailable"] = True
            continue
        blocks = re.findall(rb"(?s)-----BEGIN PGP PUBLIC KEY BLOCK-----.*?\n\s*\n([\w+/=\s]*?)\n[=-]", content)
        keyring.write(b"".join(map(base64.b64decode, blocks)) if content[:1] < b"\x80" else content)
    keyring.flush()
    return keyring


# dnf uses the keys that it has imported for this repository. If those fail, it adds the keys of the option gpgkey, but
# keeps its copy of a key that it knows (Repo::Impl::importRepoKeys in libdnf). gpgv likewise uses the first copy.
def verify(repo, base_url, repomd):
    try:
        detached = download(repo, append_path(base_url, "repodata/repomd.xml.asc"))
    except DownloadError as error:
        return {"error": str(error)}

    cache = base.conf.cachedir if os.geteuid() == 0 else base.conf.system_cachedir
    directory = os.path.join(cache, os.path.basename(repo._repo.getCachedir()), "pubring")
    imported = []
    for name in ("pubring.kbx", "pubring.gpg"):
        try:
            imported.append(open(os.path.join(directory, name), "rb"))
        except FileNotFoundError:
            pass

    signature = {"status": run_gpgv(imported, detached, repomd) if imported else ""}
    if "VALIDSIG" in signature["status"]:
        signature["imported"] = directory
    if "GOODSIG" not in signature["status"]:
        signature["status"] = run_gpgv(imported + [download_keys(repo, signature)], detached, repomd)
    return signature


def configured_urls(repo):
    return [url for url in [repo.metalink, repo.mirrorlist] + list(repo.baseurl) if url]


# A plugin completes the requests to the update servers of a cloud provider (RHUI).
def is_of_cloud(text):
    return "rhui" in text.lower()


def needs_plugin(url):
    return is_of_cloud(url) or not re.match(r"(?i)https?://|ftp://|file:|/", url)


# Returns where the repository's URLs have a variable that is empty or unknown: "address", "query" or "".
def find_blank_variable(repo):
    section = next(name for name in list(repo.cfg.getData()) if substitute(name, base.conf.substitutions) == repo.id)
    written = [repo.cfg.getValue(section, name) for name in ("baseurl", "mirrorlist", "metalink") if repo.cfg.hasOption(section, name)]
    # An unknown variable keeps its "$", so an empty one gets that sign too.
    text = substitute(" ".join(written), {name: value or "$" for name, value in base.conf.substitutions.items()})
    if "$" in re.sub(r"\?\S*|//\S*@", "", text):
        return "address"
    return "query" if re.search(r"\?\S*\$", text) else ""


def examine(repo, result):
    urls = list(repo.baseurl)
    mirror_list = repo.metalink or repo.mirrorlist
    result.update(url=mirror_list or next(iter(urls), ""))
    if any(map(is_of_cloud, [repo.id] + configured_urls(repo))) or mirror_list and needs_plugin(mirror_list):
        return result.update(state="unsupported")

    result.update(blank=find_blank_variable(repo))
    if mirror_list:
        result.update(optional=result["optional"] or bool(urls))
        report(result)
        try:
            urls += list_mirrors(repo, mirror_list)
        except DownloadError:
            if not urls:
                raise
    if not urls:
        return result.update(state="unsupported")

    for number, url in enumerate(urls[:MAX_MIRRORS], 1):
        result.update(url=mirror_list or url, optional=bool(repo.skip_if_unavailable) or number < len(urls))
        if needs_plugin(url):
            return result.update(state="unsupported")
        report(result)
        try:
            file = download(repo, append_path(url, "repodata/repomd.xml"))
        except DownloadError as error:
            result.update(state="failed", error=str(error))
            continue
        repomd = read_text(file)
        result.update(state="done", head=repomd[:100])
        if repo.repo_gpgcheck and not wanted_ids:
            report(result)
            try:
                result.update(signature=verify(repo, url, file))
            except (OSError, ValueError):
                pass  # gpgv is missing, or a keyring cannot be read, so dnf's verdict is unknown.
        return result.update(carbonio=bool(wanted_ids) and offers_carbonio(repo, url, repomd))


def examine_in_child(repo):
    signal.alarm(time_limit)
    result = {"id": repo.id, "file": repo.repofile, "state": "waiting", "optional": bool(repo.skip_if_unavailable),
              "proxy": repo.proxy, "environment": {k: v for k, v in os.environ.items() if k.lower().endswith("_proxy")}}
    try:
        examine(repo, result)
    except DownloadError as error:
        result.update(state="failed", error=str(error))
    except Exception as error:
        result.update(state="crashed", error=repr(error))
    report(result)
    os._exit(0)


def start_thread(function, *args):
    threading.Thread(target=function, args=args, daemon=True).start()


def connect(address, responded):
    try:
        socket.create_connection(address).close()
    except OSError as error:
        if error.errno in (errno.ENETUNREACH, errno.EADDRNOTAVAIL, errno.EAFNOSUPPORT):
            return  # This machine lacks the address family.
    responded.set()


# Passes over a dead name server after a second, so that a working one after it is not taken for silence. That needs
# another process, because this one has already read the resolver's options.
def resolve(name):
    getent = subprocess.run(["getent", "ahosts", "--", name], env=dict(os.environ, RES_OPTIONS="timeout:1 attempts:5"),
                            stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, universal_newlines=True)
    # getent omits loopback addresses of a family that the machine does not otherwise use.
    return {line.split()[0] for line in getent.stdout.splitlines()} or {name}


def contact(url, responded):
    try:
        url = urllib.parse.urlsplit(url)
        port = url.port or DEFAULT_PORTS[url.scheme]
        for address in resolve(url.hostname):
            start_thread(connect, (address, port), responded)
    except (OSError, KeyError, TypeError, ValueError):
        responded.set()  # Only silence is a reason to stop a download.


# Ends a child early if none of its servers accepts or refuses a connection. dnf's option "timeout" would also limit a
# server that is only slow. With a proxy the servers prove nothing, and the proxy may not apply, so both are tried.
def end_if_silent(child, repo):
    time.sleep(HEAD_START)
    if child not in children:
        return

    proxies = [repo.proxy] + [value for name, value in os.environ.items() if re.match(r"(?i)(https?|all)_proxy$", name)]
    if any(proxy and not re.search(r":\d+/?$", proxy) for proxy in proxies):
        return  # A proxy's default port is not that of its scheme.

    responded = threading.Event()
    for url in filter(None, configured_urls(repo) + proxies):
        start_thread(contact, url, responded)
    if not responded.wait(CONNECT_TIMEOUT) and child in children:
        os.kill(child, signal.SIGALRM)


time_limit, wanted_ids = int(sys.argv[1]), sys.argv[2:]
logging.disable(logging.CRITICAL)
try:
    base = dnf.Base()
    read_configuration(base)
except dnf.exceptions.Error:
    sys.exit(0)

children = {}
for repo in [repo for repo in base.repos.iter_enabled() if repo.id in wanted_ids or not wanted_ids][:64]:
    children[os.fork() or examine_in_child(repo)] = repo
for child, repo in children.items():
    start_thread(end_if_silent, child, repo)
while children:
    children.pop(os.wait()[0], None)
