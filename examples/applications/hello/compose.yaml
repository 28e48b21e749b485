# A web server with one page, on two machines.
services:
  web:
    image: docker.io/library/busybox
    command: [/bin/sh, -c, "echo Hello from a container > /www/index.html && exec httpd -f -p 8000 -h /www"]
    ports: ["8000"]
    tmpfs: /www
    stop_signal: SIGKILL
    mem_limit: 32m
    cpus: 0.1
x-inxt:
  count: 2
