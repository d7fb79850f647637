package replica

import "carbonio-check/checks"

// judgeActivateScript returns a finding on whether Carbonio's script activateReplica is scheduled, and one for each
// configuration file.
func judgeActivateScript(scope checks.Scope, result checks.LocalResult[activateScriptData]) []checks.Finding {
	script := result.Target.Name
	if !result.Proof().IsComplete() {
		return []checks.Finding{activateScriptCheck.UnknownFromProbe(result, script)}
	}

	data, _ := result.Data()
	schedule := activateScriptCheck.Pass(result, script, "activateReplica is scheduled")
	if !data.Scheduled {
		schedule = activateScriptCheck.Warn(result, script,
			"activateReplica is installed, and nothing runs it: new accounts get no replica")
	}

	findings := []checks.Finding{schedule}
	for _, config := range data.Files {
		findings = append(findings, judgeActivateScriptConfig(scope, result, config))
	}
	return findings
}

// judgeActivateScriptConfig returns a finding on whether a configuration file of the script activateReplica is usable,
// and hidden from other users.
func judgeActivateScriptConfig(scope checks.Scope, basis checks.Basis, config activateScriptConfig) checks.Finding {
	path := config.Path

	switch {
	case config.Denied:
		return activateScriptCheck.CouldNotCheck(basis, path, "%s", config.ReadError)
	case config.ReadError != "":
		return activateScriptCheck.Fail(basis, path,
			"activateReplica cannot read its file %s: %s", path, config.ReadError).
			WithRemedy(checks.Advise("restore the file, or correct its name in the job that runs activateReplica"))

	case config.HasSamplePassword:
		remedy := checks.RunHere(
			"consul kv get -recurse -token-file=/etc/carbonio/advanced/service-discover/token carbonio-ha").
			Then(checks.Advise("in " + path + ", set pg_user and pg_password to what this prints"))
		return activateScriptCheck.Fail(basis, path,
			"the password in %s is still the sample password: activateReplica cannot read which accounts have a replica",
			path).
			WithRemedy(remedy, path)

	case !isFullMailstoreName(scope, config.Destination):
		return activateScriptCheck.Fail(basis, path,
			"%s names the destination %q, which is not the full name of a mailstore", path, config.Destination).
			Got("dst_hostname: %s", config.Destination).
			WithRemedy(checks.Advise("in "+path+", set dst_hostname to a name that carbonio prov gas prints"), path)

	case config.WorldReadable:
		return activateScriptCheck.Warn(basis, path, "every user can read the passwords in %s", path).
			WithRemedy(checks.RunHere("chmod 600 "+path), path)
	}
	return activateScriptCheck.Pass(basis, path, "new accounts get a replica on %s", config.Destination)
}
