package replica

import (
	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/remedy/permissions"
	"carbonio-check/internal/words/errortext"
	"carbonio-check/internal/x/xslices"
)

// judgeActivateScript returns a finding on whether Carbonio's script activateReplica is scheduled, and one for each
// configuration file.
func judgeActivateScript(scope checks.Scope, result checks.LocalResult[activateScriptData]) []checks.Finding {
	script := result.Target.Name
	if !result.Proof().IsComplete() {
		return []checks.Finding{activateScriptCheck.UnknownFromProbe(result, script)}
	}

	data, _ := result.Data()
	configFindings := xslices.Map(data.Files, func(config activateScriptConfig) checks.Finding {
		return judgeActivateScriptConfig(scope, result, config)
	})

	schedule := activateScriptCheck.Pass(result, script, "activateReplica is scheduled")
	if !data.Scheduled {
		schedule = activateScriptCheck.Warn(result, script,
			"%s is installed but not scheduled, so new accounts are not replicated", script)
		if len(configFindings) == 1 && configFindings[0].Status == checks.Pass {
			schedule = schedule.WithRemedy(scheduleActivateScriptRemedy(data.Files[0]))
		}
	}
	return append([]checks.Finding{schedule}, configFindings...)
}

// scheduleActivateScriptRemedy returns the remedy that runs activateReplica with a valid configuration file.
func scheduleActivateScriptRemedy(config activateScriptConfig) checks.Remedy {
	job := "*/30 * * * * root " + activateScriptPath + " " + config.Path
	return checks.Fixf("If every account should have a replica on %s, schedule the activateReplica script as a cron job.", config.Destination).
		Do(fix.WriteFile{Path: "/etc/cron.d/carbonio-check-activate-replica", Lines: []string{job}})
}

// judgeActivateScriptConfig returns a finding on whether a configuration file of the script activateReplica is usable,
// and hidden from other users.
func judgeActivateScriptConfig(scope checks.Scope, basis checks.Basis, config activateScriptConfig) checks.Finding {
	path := config.Path

	switch {
	case config.Denied:
		return activateScriptCheck.CouldNotCheck(basis, path, "%s", errortext.Clause(config.ReadError))
	case config.ReadError != "":
		return activateScriptCheck.Fail(basis, path,
			"activateReplica cannot read its configuration file %s because %s", path, errortext.Clause(config.ReadError)).
			WithRemedy(checks.Fixf("Restore the configuration file, or correct its name in the job that runs activateReplica."))

	case config.HasSamplePassword:
		remedy := checks.Fixf("In %s, set pg_user and pg_password to the credentials stored in Consul.", path).
			InspectHere("consul kv get -recurse -token-file=/etc/carbonio/advanced/service-discover/token carbonio-ha")
		return activateScriptCheck.Fail(basis, path,
			"%s still contains the sample password, so activateReplica cannot find out which accounts have a replica",
			path).
			WithRemedy(remedy)

	case !isFullMailstoreName(scope, config.Destination):
		return activateScriptCheck.Fail(basis, path,
			"the destination in %s is %q, which is not the fully qualified name of a mailstore", path, config.Destination).
			Got("dst_hostname: %s", config.Destination).
			WithRemedy(checks.Fixf("In %s, set dst_hostname to the name of a mailstore.", path).
				InspectHere("%s", fix.AsZextras("carbonio prov -l gas mailbox")))

	case config.WorldReadable:
		finding := activateScriptCheck.Warn(basis, path, "all users can read the passwords in %s", path).
			WithRemedy(permissions.SetMode(config.Target.Or(path), "o=").Remedy(checks.Fixf("Remove other users' access to the file.")))
		return headline.Mark(finding, "replica passwords are exposed", "replica passwords are private now")
	}
	return activateScriptCheck.Pass(basis, path, "new accounts get a replica on %s", config.Destination)
}
