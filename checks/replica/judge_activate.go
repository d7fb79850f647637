package replica

import "carbonio-check/checks"

// judgeActivate returns a finding on whether Carbonio's script activateReplica is scheduled, and one for each
// configuration file.
func judgeActivate(scope checks.Scope, result checks.LocalResult[activateData]) []checks.Finding {
	script := result.Target.Name
	if !result.Proof().IsComplete() {
		return []checks.Finding{activateCheck.UnknownFromProbe(result, script)}
	}

	data, _ := result.Data()
	schedule := activateCheck.Pass(result, script, "activateReplica is scheduled")
	if !data.Scheduled {
		schedule = activateCheck.Warn(result, script,
			"activateReplica is installed, and nothing runs it: new accounts get no replica")
	}

	findings := []checks.Finding{schedule}
	for _, config := range data.Files {
		findings = append(findings, judgeActivateConfig(scope, result, config))
	}
	return findings
}

// judgeActivateConfig returns a finding on whether a configuration file of the script activateReplica is usable, and
// hidden from other users.
func judgeActivateConfig(scope checks.Scope, basis checks.Basis, config activateConfig) checks.Finding {
	path := config.Path

	switch {
	case config.Denied:
		return activateCheck.CouldNotCheck(basis, path, "%s", config.ReadError)
	case config.ReadError != "":
		return activateCheck.Fail(basis, path, "activateReplica cannot read its file %s: %s", path, config.ReadError).
			WithRemedy(checks.Advise("restore the file, or correct its name in the job that runs activateReplica"))

	case config.HasSamplePassword:
		remedy := checks.RunHere(
			"consul kv get -recurse -token-file=/etc/carbonio/advanced/service-discover/token carbonio-ha").
			Then(checks.Advise("in " + path + ", set pg_user and pg_password to what this prints"))
		return activateCheck.Fail(basis, path,
			"the password in %s is still the sample password: activateReplica cannot read which accounts have a replica",
			path).
			WithRemedy(remedy, path)

	case !isFullMailstoreName(scope, config.Destination):
		return activateCheck.Fail(basis, path,
			"%s names the destination %q, which is not the full name of a mailstore", path, config.Destination).
			Got("dst_hostname: %s", config.Destination).
			WithRemedy(checks.Advise("in "+path+", set dst_hostname to a name that carbonio prov gas prints"), path)

	case config.WorldReadable:
		return activateCheck.Warn(basis, path, "every user can read the passwords in %s", path).
			WithRemedy(checks.RunHere("chmod 600 "+path), path)
	}
	return activateCheck.Pass(basis, path, "new accounts get a replica on %s", config.Destination)
}
