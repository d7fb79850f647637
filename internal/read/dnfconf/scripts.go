package dnfconf

// This file has the Python that reads the configuration with dnf's own library. Unlike the dnf command, the library needs
// no cache, writes no log and loads no plugin. See https://dnf.readthedocs.io/en/latest/api_base.html.

// Preamble begins every script that uses dnf's library. It defines read_configuration, which gives a dnf.Base the
// settings, variables and repositories that the dnf command would have.
//
// The library cannot expand URLs while releasever is None. That variable is assigned only then, because from RHEL 9.7
// an assignment also replaces releasever_minor.
const Preamble = `import dnf
def read_configuration(base):
    base.conf.read()
    base.conf.substitutions.update_from_etc(base.conf.installroot, base.conf.varsdir)
    if base.conf.substitutions.get("releasever") is None:
        base.conf.substitutions["releasever"] = ""
    base.read_all_repos()
`

// ListScript prints the repositories as JSON, with dnf's warnings, or the error for which dnf rejects its configuration.
const ListScript = Preamble + `import json, logging
output = {"logged": []}
log = logging.Handler(logging.WARNING)
log.emit = lambda record: output["logged"].append(record.getMessage())
logging.getLogger("dnf").handlers = [log]
try:
    base = dnf.Base()
    read_configuration(base)
    output["repos"] = [{"id": r.id, "path": r.repofile,
        "urls": list(r.baseurl) + [u for u in (r.mirrorlist, r.metalink) if u], "enabled": bool(r.enabled),
        "checked": bool(r.gpgcheck or r.repo_gpgcheck), "keys": list(r.gpgkey)} for r in base.repos.all()]
except dnf.exceptions.Error as e:
    output["error"] = str(e)
print(json.dumps(output))`
