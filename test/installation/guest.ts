// A running Debian 13. Its only link ends in the network namespace of the test, so apt installs from its cache.

import assert from 'node:assert/strict'
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { typedLine } from '../../base/io/shell.ts'
import type { Ran } from '../harness/processes.ts'
import { createSystem, onHost, runInSystem, shellVariables } from './empty-system.ts'
import { releasesFolder } from './releases.ts'

export const guestAddress = '198.51.100.2'
export const gateway = '198.51.100.1'
/** Packages that `--hosting` installs. */
export const hostingPackages = 'podman runc catatonit nftables btrfs-progs e2fsprogs'

export interface Guest extends AsyncDisposable {
  /** Runs a shell command as root in /srv. */
  attempt(command: string): Promise<Ran>
  /** Returns the output, and fails with the journal if the command does. */
  run(command: string): Promise<string>
  reboot(): Promise<void>
}

/** Creates a system with systemd and with the releases in /srv, and the bridge for its guests. */
export async function createServerSystem(root: string): Promise<void> {
  await createSystem(root)
  await runInSystem(
    root,
    `apt-get install systemd-sysv dbus iproute2 procps ca-certificates passwd tzdata
    systemctl mask apt-daily.timer apt-daily-upgrade.timer`,
  )
  await onHost('cp', ['-aT', releasesFolder, join(root, 'srv')])
  await ip(`link add br0 up type bridge; address add ${gateway}/24 dev br0`)
}

/** Afterwards, packages start their services, and the system no longer finds the registries. */
export async function configureForBoot(root: string): Promise<void> {
  await rm(join(root, 'usr/sbin/policy-rc.d'))
  await writeFile(join(root, 'etc/hostname'), 'guest\n')
  await writeFile(join(root, 'etc/hosts'), '127.0.0.1 localhost guest\n')
  await writeFile(join(root, 'etc/resolv.conf'), `nameserver ${gateway}\n`)
}

export async function ip(lines: string): Promise<void> {
  for (const line of lines.split('; ')) await onHost('ip', line.split(' '))
}

export const inShell = (command: string): string =>
  typedLine(['env', '-i', ...shellVariables, 'sh', '-ec', `cd /srv; ${command}`])

export async function succeed(attempt: Guest['attempt'], command: string): Promise<string> {
  const { code, stdout, stderr } = await attempt(command)
  if (code === 0) return stdout.trim()
  const journal = await attempt('journalctl -n 40 -o cat -u "inxt-*"')
  assert.fail(`${command}\n${stdout}${stderr}\n${journal.stdout}`)
}
