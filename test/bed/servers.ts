// Empty servers on a test bed, with the installed package. Each has its own /etc, /var and /run, so commands can create
// users, folders and units as they do on a real one.
//
// systemd does not run there. A script in place of systemctl starts the commands of inxt-edge and inxt-hosting
// as the users of these units. It runs no other unit, and holds no sockets.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmod, copyFile, link, mkdir, readdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { projectRoot, type Ran, ran } from '../harness/processes.ts'
import { withRegistries } from '../private-network.ts'
import type { Testbed } from './testbed.ts'

const systemctl = `#!/bin/sh
file() { echo /etc/systemd/system/inxt-$1.service; }
value() { cat $(file $1) $(file $1).d/*.conf 2>/dev/null | sed -n "s/^$2=//p" | tail -1; }
runs() { grep -qs '^State:.[^Z]' "/proc/$1/status"; }
is_active() { test -e /run/$1.pid && runs "$(cat /run/$1.pid)"; }
stop() {
  pid=$(cat /run/$1.pid 2>/dev/null) || return 0
  rm /run/$1.pid
  kill "$pid" 2>/dev/null
  for _ in $(seq 1500); do runs "$pid" || return 0; sleep 0.1; done
  kill -9 "$pid"
}
start_hosting() {
  test -e $(file hosting).enabled && ! is_active hosting || return 0
  rm -f /run/inxt-hosting/runtime.sock
  unshare --net $(value hosting ExecStart) </dev/null >>/var/log/hosting 2>&1 &
  echo $! >/run/hosting.pid
  while is_active hosting && ! test -e /run/inxt-hosting/runtime.sock; do sleep 0.1; done
}
start_edge() {
  ! test -e /run/edge.pid || { echo 'the edge was started before' >&2; exit 1; }
  start_hosting
  umask "$(value edge UMask)"
  setpriv --reuid "$(value edge User)" --regid "$(value edge Group)" --clear-groups --no-new-privs \\
    --inh-caps +net_bind_service --ambient-caps +net_bind_service $(value edge ExecStart) >>/var/log/edge 2>&1 &
  echo $! >/run/edge.pid
}
case $* in *inxt-hosting*) unit=hosting ;; *inxt-edge*) unit=edge ;; is-*inxt-*) exit 1 ;; *inxt-*) exit 0 ;; esac
: "\${unit:=edge}"
case $1 in
stop) stop $unit; stop hosting ;;
disable) rm -f $(file $unit).enabled; test "$2" != --now || { stop $unit; stop hosting; } ;;
enable) touch $(file $unit).enabled; sync $(file $unit).enabled ;;
is-enabled) test -e $(file $unit).enabled ;;
is-active) is_active $unit ;;
start) start_$unit ;;
restart) stop $unit; stop hosting; start_$unit ;;
esac
`

/** Arguments: installation folder, resolver, host name, disk and log folder. */
const boot = `set -e
mount -n --bind "$0" /usr/local
for folder in /run /var/lib /var/log; do mount -n -t tmpfs -o mode=755 tmpfs $folder; done
# Podman has its locks there.
mount -n -t tmpfs tmpfs /dev/shm
test ! -d /var/cache/inxt || mount -n -t tmpfs tmpfs /var/cache
test -z "$3" || mount -n -o loop "$3" /var/lib
test -z "$4" || mount -n --bind "$4" /var/log
mkdir -p /run/systemd/system /var/lib/.etc /var/lib/.work /var/lib/home
mount -n -t overlay -o lowerdir=/etc,upperdir=/var/lib/.etc,workdir=/var/lib/.work overlay /etc
grep -qsx "nameserver $1" /etc/resolv.conf || { rm -f /etc/resolv.conf; echo "nameserver $1" >/etc/resolv.conf; }
hostname "$2"
echo
exec sleep infinity`

/** Packs the built program, and installs it with Node.js in a folder that stands for /usr/local. */
export async function installPackage(folder: string): Promise<string> {
  const prefix = join(folder, 'local')
  const unset = Object.keys(process.env).flatMap(name => (/^npm_/i.test(name) ? ['-u', name] : []))
  const npm = async (...words: string[]): Promise<void> => {
    const { code, stderr } = await ran(...withRegistries('env', [...unset, 'npm', ...words]), {
      // Test inputs: none
      cwd: projectRoot,
    })
    assert.equal(code, 0, stderr)
  }
  await npm('pack', '--ignore-scripts', '--pack-destination', folder)
  const tarball = (await readdir(folder)).find(name => name.endsWith('.tgz'))!
  // The optional packages are large, and the servers need none.
  const quick = [
    '--omit=optional',
    '--ignore-scripts',
    '--prefer-offline',
    '--no-audit',
    '--no-fund',
    '--no-update-notifier',
  ]
  await npm('install', '--prefix', prefix, ...quick, join(folder, tarball))
  const bin = join(prefix, 'bin')
  await mkdir(bin)
  await link(process.execPath, join(bin, 'node')).catch(() => copyFile(process.execPath, join(bin, 'node')))
  const scripts = {
    systemctl,
    npm: '#!/bin/sh\necho npm error code ENOTFOUND >&2; exit 1\n',
    sudo: '#!/bin/sh\nexec "$@"\n',
    inxt: '#!/bin/sh\nexec /usr/local/node_modules/.bin/inxt "$@"\n',
  }
  for (const [name, text] of Object.entries(scripts)) await writeFile(join(bin, name), text, { mode: 0o755 })
  await mkdir(join(prefix, 'cache'))
  await chmod(join(prefix, 'cache'), 0o1777)
  return prefix
}

export interface Server {
  readonly address: string
  /** Other processes find the files of the server below this path. */
  readonly root: string
  /** Runs a line of the shell as root, in the home folder. */
  run(line: string): Promise<Ran>
}

export interface ServerOptions {
  /** The image of a file system for /var/lib and /etc. Without one, they are in memory. */
  readonly disk?: string
  /** Folder that becomes /var/log. */
  readonly logs?: string
  /** Assignments such as `NAME=value`, for all commands and the service. */
  readonly variables?: readonly string[]
  /** Podman needs the control groups in /sys, which `ip netns exec` hides. */
  readonly hasContainers?: boolean
  /** Prefix for all commands, which puts them into a control group. They can read its limits. */
  readonly wrapper?: readonly string[] | undefined
}

/** The server ends with the test bed. `resolver` is the address of its name server. */
export async function bootServer(
  bed: Testbed,
  machine: number,
  prefix: string,
  resolver: string,
  { disk = '', logs = '', variables = [], hasContainers = false, wrapper = [] }: ServerOptions = {},
): Promise<Server> {
  const namespace = `--net=/run/netns/${bed.inside(machine).at(-1)}`
  const [program, ...inside] =
    hasContainers || wrapper.length > 0 ? ['nsenter', namespace, 'unshare', '--mount'] : bed.inside(machine)
  const values = [prefix, resolver, `host${machine}`, disk, logs]
  const words = [...inside, 'unshare', '--uts', 'sh', '-c', boot, ...values]
  const first = spawn(program!, words, { stdio: ['ignore', 'pipe', 'inherit'] })
  const [outcome] = await Promise.race([once(first.stdout, 'data'), once(first, 'exit')])
  assert.ok(Buffer.isBuffer(outcome), `machine ${machine} did not start`)
  const enter = ['--target', `${first.pid}`, '--net', '--mount', '--uts', 'env', '-i']
  const environment = [
    'PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
    'HOME=/var/lib/home',
    'USER=ada',
    'NODE_COMPILE_CACHE=/usr/local/cache',
    ...variables,
  ]
  return {
    address: bed.address(machine),
    root: `/proc/${first.pid}/root`,
    run: line =>
      ran('nsenter', [...enter, ...environment, ...wrapper, 'sh', '-c', `cd; ${line}`], {
        timeoutMs: 300_000,
      }),
  }
}
