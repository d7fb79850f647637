# The configuration of carbonio-check.service. Every setting is optional.
# See carbonio-check.yaml(5) and /usr/share/doc/carbonio-check/configuration.sample.yaml.
# In /etc/carbonio-check, this file also applies to runs without -c.
