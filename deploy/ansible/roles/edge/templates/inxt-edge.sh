#!/bin/sh
# Starts and stops the edge: inxt-edge start|stop|restart
set -e
pid={{ inxt_data | quote }}/edge.pid
stop() {
  # SIGTERM, then enough time to hand data over, to leave DNS and to finish running responses.
  start-stop-daemon --stop --oknodo --remove-pidfile --pidfile "$pid" --retry TERM/240/KILL/5
}
start() {
  start-stop-daemon --start --background --make-pidfile --pidfile "$pid" --output {{ inxt_data | quote }}/edge.log \
    --chuid {{ inxt_user | quote }} --startas {{ inxt_home | quote }}/current/bin/inxt -- \
    edge --data {{ inxt_data | quote }} --config {{ inxt_config | quote }}/edge.json
}
case $1 in
start) start ;;
stop) stop ;;
restart)
  stop
  start
  ;;
*)
  echo "usage: $0 start|stop|restart" >&2
  exit 2
  ;;
esac
