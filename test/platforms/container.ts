// An empty machine with a running systemd: a container of systemd-nspawn that sees only the /usr of this machine. It
// shares the network namespace of the test, unless `network` names another one.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { copyFile, mkdir, readFile, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type Ran, ran, until } from '../harness/processes.ts'
import { makeControlGroup } from './control-group.ts'

export interface Machine extends AsyncDisposable {
  /** Runs a shell command as root in /shared. */
  attempt(command: string, options?: { timeoutMs: number }): Promise<Ran>
  /** Returns the output, and fails with the journal if the command does. */
  run(command: string): Promise<string>
  /** Stops all services in order. Disposing of the machine kills them. */
  shutDown(): Promise<void>
  /** Ends all processes at once. */
  kill(): Promise<void>
}

const loopDevices = 256

async function install(root: string): Promise<void> {
  for (const path of ['etc/systemd/system', 'usr/lib', 'var', 'opt', 'root'])
    await mkdir(join(root, path), { recursive: true })
  for (const path of ['bin', 'sbin', 'lib', 'lib64']) await symlink(`usr/${path}`, join(root, path))
  await copyFile('/usr/lib/os-release', join(root, 'usr/lib/os-release'))
  // With an id, this is not a first boot, which would enable every service of /usr.
  await writeFile(join(root, 'etc/machine-id'), `${randomBytes(16).toString('hex')}\n`)
}

/** Gives the machine what Podman finds on a real one, before systemd starts. */
const containerInit = `mknod /dev/loop-control c 10 237
for i in $(seq 0 ${loopDevices - 1}); do mknod /dev/loop$i b 7 $i; done
for group in /sys/fs/cgroup/*/; do mount -o remount,bind,rw $group; done
for part in kernel vm fs; do mount -o bind,ro /proc/sys/$part /proc/sys/$part; done
mkdir /run/whole-proc /run/whole-sys
mount -t proc proc /run/whole-proc
mount -t sysfs sysfs /run/whole-sys
exec /usr/lib/systemd/systemd --unit=multi-user.target`

/** `root` is a new folder, or that of an earlier boot. The machine sees `shared` as /shared. */
export async function bootMachine(
  root: string,
  shared: string,
  { hasContainers = false, network = '', hasOwnUsr = false } = {},
): Promise<Machine> {
  if (!existsSync(root)) await install(root)
  const mounts = [`--bind=${shared}:/shared`]
  if (!hasOwnUsr) mounts.push('--bind-ro=/usr', '--tmpfs=/usr/local', '--tmpfs=/usr/local/bin')
  if (!hasOwnUsr && hasContainers) mounts.push('--bind-ro=/etc/containers')
  const options = [
    '--register=no',
    '--keep-unit',
    '--link-journal=no',
    '--resolv-conf=off',
    '--console=passive',
    '--kill-signal=SIGRTMIN+3',
    ...(network ? [`--network-namespace-path=/run/netns/${network}`] : []),
  ]
  const start = hasContainers
    ? ['--capability=all', '--', 'sh', '-c', containerInit]
    : ['--boot', '--', 'systemd.unit=basic.target']
  const group = makeControlGroup(`inxt-machine-${randomBytes(4).toString('hex')}`)
  const enter = group.folders.map(folder => `echo $$ >${folder}/cgroup.procs; `).join('')
  const words = [
    '-c',
    `${enter}exec systemd-nspawn "$@"`,
    'sh',
    ...options,
    ...mounts,
    '--quiet',
    '-D',
    root,
    ...start,
  ]
  const env = {
    ...process.env,
    ...(hasContainers && { SYSTEMD_SECCOMP: '0', SYSTEMD_NSPAWN_API_VFS_WRITABLE: 'yes' }),
    // With control groups of version 1, systemd in a container can miss the end of a crashed service's last process.
    ...(!hasContainers && { SYSTEMD_NSPAWN_UNIFIED_HIERARCHY: '1' }),
  }
  const child = spawn('sh', words, { stdio: 'ignore', env })
  const ended = once(child, 'exit')
  const findInit = async (): Promise<string> => {
    const children = await readFile(`/proc/${child.pid}/task/${child.pid}/children`, 'utf8')
    const init = children.trim().split(' ').at(-1)!
    // The command must never run on the machine of the test.
    assert.equal((await readFile(`/proc/${init}/comm`, 'utf8')).trim(), 'systemd')
    return init
  }
  const attempt: Machine['attempt'] = async (command, options) => {
    const init = await findInit()
    const environment = ['-i', 'HOME=/root', 'NO_COLOR=1', 'PATH=/usr/local/bin:/usr/sbin:/usr/bin']
    return ran(
      'nsenter',
      ['--all', '-t', init, 'env', ...environment, 'sh', '-ec', `cd /shared; ${command}`],
      options,
    )
  }
  const machine: Machine = {
    attempt,
    async run(command) {
      const { code, stdout, stderr } = await attempt(command)
      if (code === 0) return stdout
      const journal = await attempt('journalctl --no-pager -n 30 -o cat -u "inxt-*"')
      assert.fail(`${command}\n${stdout}${stderr}\n${journal.stdout}`)
    },
    async shutDown() {
      child.kill('SIGTERM')
      await ended
      await group[Symbol.asyncDispose]()
    },
    async kill() {
      process.kill(Number(await findInit()), 'SIGKILL')
      await ended
    },
    async [Symbol.asyncDispose]() {
      await attempt('systemctl kill -s KILL "inxt-*"').catch(() => {})
      await machine.shutDown()
    },
  }
  try {
    await until('systemd runs', 60_000, () => machine.run('systemctl is-active basic.target'))
  } catch (error) {
    child.kill('SIGKILL')
    await group[Symbol.asyncDispose]()
    throw error
  }
  return machine
}
