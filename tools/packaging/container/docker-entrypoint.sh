#!/bin/sh
# Takes the arguments of both variants of the nats image: flags alone, or a whole command.
case ${1:--} in
  -*) set -- nats-server "$@" ;;
esac

# The ports file tells the health check where the server listens.
case ${1##*/}/${2:--} in
  nats-server/-* | wirebird/-*)
    if [ -w /dev/shm ]; then
      program=$1
      shift
      set -- "$program" --ports_file_dir /dev/shm "$@"
    fi
    ;;
esac
exec "$@"
