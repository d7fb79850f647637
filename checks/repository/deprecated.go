// This file keeps the names of earlier releases working. Nothing in the project uses them.

package repository

// Deprecated: Use [AptListsCommand].
const AptLists = AptListsCommand

// Deprecated: Use [AptPinsCommand].
const AptPins = AptPinsCommand

// DNFScript is the Python program with which releases up to 0.8.0 listed dnf's repositories. The value of a constant is
// part of the API, so it stays as it was.
//
// Deprecated: From RHEL 9.7, it expands $releasever_minor to nothing. Use "dnf repolist -v".
const DNFScript = `import dnf, json, logging
said = {"logged": []}
log = logging.Handler(logging.WARNING)
log.emit = lambda record: said["logged"].append(record.getMessage())
logging.getLogger("dnf").handlers = [log]
try:
    b = dnf.Base()
    b.conf.read()
    b.conf.substitutions.update_from_etc(b.conf.installroot)
    b.conf.substitutions["releasever"] = b.conf.substitutions.get("releasever") or ""
    b.read_all_repos()
    said["repos"] = [{"id": r.id, "path": r.repofile,
        "urls": list(r.baseurl) + [u for u in (r.mirrorlist, r.metalink) if u], "enabled": bool(r.enabled),
        "checked": bool(r.gpgcheck or r.repo_gpgcheck), "keys": list(r.gpgkey)} for r in b.repos.all()]
except dnf.exceptions.Error as e:
    said["error"] = str(e)
print(json.dumps(said))`
