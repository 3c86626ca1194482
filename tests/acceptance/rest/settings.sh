# Settings that change while the node runs, who is connected, and what a bug report needs.
# shellcheck shell=bash
send GET /admin/config
ok 200 'all settings' '(.settings | length > 50) and (.settings | all(.given[0].source == "default"))'
send PATCH /admin/config '{"set":[{"key":"http.max-body-bytes","value":"64KiB"},{"key":"http.max-batch-messages","value":"2"}]}'
ok 200 'two limits are set' '[.settings[] | select(.source == "cluster")] | length == 2'
send POST /topics '{"name":"settings","partitions":1}'
ok 201 'a topic to try them on'
send POST /topics/settings/batch '{"messages":[{"value":1},{"value":2},{"value":3}]}'
check 'three messages are too many now' is "$status" 400
send POST /topics/settings/publish "{\"value\":\"$(printf '%70000s' x)\"}"
refused 413 MESSAGE_TOO_LARGE 'a body over the new limit'
send PATCH /admin/config '{"unset":["http.max-body-bytes","http.max-batch-messages"]}'
ok 200 'they are taken back' '.settings | all(.source != "cluster")'
send POST /topics/settings/batch '{"messages":[{"value":1},{"value":2},{"value":3}]}'
ok 200 'three messages are taken again'
send PATCH /admin/config '{"set":[{"key":"log-level","value":"debug"},{"key":"http-port","value":"1"}]}'
refused 400 INVALID_ARGUMENT 'a setting that takes a restart'
send GET '/admin/config?key=log-level'
ok 200 'nothing of a refused change is in force' '.settings[0].source != "cluster"'
send GET '/admin/config?key=%0alog-level'
refused 400 INVALID_ARGUMENT 'a key that is none'
send GET /admin/connections '' -A 'judge "1"'
ok 200 'this connection is listed under its name' '.connections | any(.client == "judge \"1\"" and .listener == "http" and .requests == 1)'
send GET '/admin/diagnostics?logLines=5'
ok 200 'diagnostics' '(.log | length <= 5) and (.threads | length > 5) and (.metrics | contains("goqueue_build_info"))'
alive 'after all settings'
