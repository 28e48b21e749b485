// An empty machine with a running systemd: a container of systemd-nspawn that sees only the /usr of this machine. It
// shares the network namespace of the test.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { copyFile, mkdir, readFile, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type Ran, ran, until } from '../e2e/devnet.ts'

export interface Machine extends AsyncDisposable {
  /** Runs a shell command as root in /shared. */
  attempt(command: string): Promise<Ran>
  /** Returns the output, and fails with the journal if the command does. */
  run(command: string): Promise<string>
}

/** `root` is a new folder. The machine sees `shared` as /shared. */
export async function bootMachine(root: string, shared: string): Promise<Machine> {
  for (const path of ['etc/systemd/system', 'usr/lib', 'var', 'opt', 'root'])
    await mkdir(join(root, path), { recursive: true })
  for (const path of ['bin', 'sbin', 'lib', 'lib64']) await symlink(`usr/${path}`, join(root, path))
  await copyFile('/usr/lib/os-release', join(root, 'usr/lib/os-release'))
  // With an id, this is no first boot, which would enable every service of /usr.
  await writeFile(join(root, 'etc/machine-id'), `${randomBytes(16).toString('hex')}\n`)
  const mounts = [
    '--bind-ro=/usr',
    '--tmpfs=/usr/local',
    '--tmpfs=/usr/local/bin',
    `--bind=${shared}:/shared`,
  ]
  const options = [
    '--register=no',
    '--keep-unit',
    '--link-journal=no',
    '--resolv-conf=off',
    '--console=passive',
  ]
  const words = [...options, ...mounts, '--quiet', '-D', root, '--boot', '--', 'systemd.unit=basic.target']
  const child = spawn('systemd-nspawn', words, { stdio: 'ignore' })
  const ended = once(child, 'exit')
  const attempt: Machine['attempt'] = async command => {
    const children = await readFile(`/proc/${child.pid}/task/${child.pid}/children`, 'utf8')
    const init = children.trim().split(' ').at(-1)!
    // The command must never run on the machine of the test.
    assert.equal((await readFile(`/proc/${init}/comm`, 'utf8')).trim(), 'systemd')
    const environment = ['-i', 'HOME=/root', 'NO_COLOR=1', 'PATH=/usr/local/bin:/usr/sbin:/usr/bin']
    return ran('nsenter', ['--all', '-t', init, 'env', ...environment, 'sh', '-ec', `cd /shared; ${command}`])
  }
  const machine: Machine = {
    attempt,
    async run(command) {
      const { code, stdout, stderr } = await attempt(command)
      if (code === 0) return stdout
      const journal = await attempt('journalctl --no-pager -n 30 -o cat -u "inxt-*"')
      assert.fail(`${command}\n${stdout}${stderr}\n${journal.stdout}`)
    },
    async [Symbol.asyncDispose]() {
      await attempt('systemctl kill -s KILL "inxt-*"').catch(() => {})
      child.kill('SIGTERM')
      await ended
    },
  }
  try {
    await until('systemd runs', 60_000, () => machine.run('systemctl is-active basic.target'))
  } catch (error) {
    child.kill('SIGKILL')
    throw error
  }
  return machine
}
