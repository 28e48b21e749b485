// An empty Debian 13 in a folder. Its commands reach the registries of Debian and npm, unless they start a server.

import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { copyFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ran } from '../harness/processes.ts'
import { isNetworkPrivate, withRegistries } from '../private-network.ts'

export const timeoutMs = 1_800_000
export const shellVariables = [
  'HOME=/root',
  'NO_COLOR=1',
  'DEBIAN_FRONTEND=noninteractive',
  'PATH=/usr/local/bin:/usr/sbin:/usr/bin',
]

export async function onHost(program: string, words: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await ran(program, words, { timeoutMs })
  assert.equal(code, 0, `${program} ${words.join(' ')}\n${stdout.slice(-3000)}${stderr.slice(-3000)}`)
  return stdout.trim()
}

function unshareArgs(root: string, command: string): string[] {
  const enter = 'mount --rbind /dev "$0/dev" && mount -t proc proc "$0/proc" && exec chroot "$0" "$@"'
  const shell = ['env', '-i', ...shellVariables, 'sh', '-ec', command]
  return ['--mount', '--pid', '--fork', 'sh', '-c', enter, root, ...shell]
}

export function runInSystem(root: string, command: string): Promise<string> {
  return onHost(...withRegistries('unshare', unshareArgs(root, command)))
}

/** Runs in the private network of the suite. Processes that the command leaves end with it. */
export function runOffline(root: string, command: string): Promise<string> {
  return onHost('unshare', unshareArgs(root, command))
}

export async function createSystem(root: string): Promise<void> {
  assert.ok(process.getuid?.() === 0 && isNetworkPrivate(), 'This suite needs root and network namespaces.')
  const options = ['--variant=apt', '--include=sudo', '--dpkgopt=force-unsafe-io']
  await onHost(...withRegistries('mmdebstrap', [...options, 'trixie', root]))
  await copyFile('/etc/hosts', join(root, 'etc/hosts'))
  await writeFile(join(root, 'usr/sbin/policy-rc.d'), '#!/bin/sh\nexit 101\n', { mode: 0o755 })
  await writeFile(join(root, 'etc/sudoers.d/frontend'), 'Defaults env_keep += DEBIAN_FRONTEND\n')
  await writeFile(
    join(root, 'etc/apt/apt.conf.d/90unattended'),
    'APT::Get::Assume-Yes "true";\nAPT::Install-Recommends "false";\nAcquire::Retries "0";\nDpkg::Use-Pty "false";\n',
  )
  const settings = [`registry=${await onHost('npm', ['config', 'get', 'registry'])}`]
  const cafile = await onHost('npm', ['config', 'get', 'cafile'])
  const authorities = [cafile, process.env['NODE_EXTRA_CA_CERTS'] ?? ''].find(existsSync)
  if (authorities !== undefined) {
    await copyFile(authorities, join(root, 'etc/registry.pem'))
    settings.push('cafile=/etc/registry.pem')
  }
  await writeFile(join(root, 'root', '.npmrc'), `${settings.join('\n')}\n`)
  await runInSystem(root, 'apt-get update')
}
