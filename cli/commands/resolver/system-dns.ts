// Switches the DNS of a Linux system to a server, and back to exactly what was there.
//
// The program that writes /etc/resolv.conf gets a configuration file of ours: systemd-resolved (which can forward to
// any port) or NetworkManager. Without either, resolv.conf itself is replaced. Every file is saved first, with its
// content, mode and owner, or its target if it is a link.

import { hash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { chmod, chown, lstat, readFile, readlink, rm, rmdir, symlink } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { Fault } from '../../../base/fault.ts'
import { readJson, unreadable, unwritten, writeWhole } from '../../../base/io/file.ts'
import { type ListenAddress, listenAddressText } from '../../../base/io/listen.ts'

/** A file before it was changed; `content` in base64. */
type SavedFile = { readonly path: string; readonly writtenHash: string } & (
  | { readonly kind: 'absent' }
  | { readonly kind: 'link'; readonly target: string }
  | {
      readonly kind: 'file'
      readonly content: string
      readonly mode: number
      readonly uid: number
      readonly gid: number
    }
)

interface SavedState {
  readonly version: 1
  readonly manager: Manager
  readonly files: readonly SavedFile[]
  /** Whether the installation has created the folder of the file. */
  readonly isNewFolder?: boolean
}

export type Manager = 'systemd-resolved' | 'NetworkManager' | 'resolv.conf'

export interface SystemChange {
  readonly manager: Manager
  readonly files: readonly string[]
  /** Commands that make the system reload its configuration. */
  readonly commands: readonly (readonly string[])[]
}

const stateFile = 'var/lib/inxt-resolver-install.json'
/**
 * Where release 0.5.0 saved the system's own DNS settings. Only root can move this file, so no migration does. It is in
 * the data folder of an edge, whose user can change it.
 */
const earlierStateFile = 'var/lib/inxt/resolver-install.json'
const resolvConf = 'etc/resolv.conf'
const changedFiles: Readonly<Record<Manager, string>> = {
  'systemd-resolved': 'etc/systemd/resolved.conf.d/inxt.conf',
  NetworkManager: 'etc/NetworkManager/conf.d/inxt.conf',
  'resolv.conf': resolvConf,
}
const comment = '# Written by `inxt resolver install`. `inxt resolver uninstall` restores what was here.\n'
const reloads: Readonly<Record<Manager, readonly (readonly string[])[]>> = {
  'systemd-resolved': [['systemctl', 'reload-or-restart', 'systemd-resolved']],
  NetworkManager: [['systemctl', 'reload', 'NetworkManager']],
  'resolv.conf': [],
}

/** `root`: the folder of the system, `/` except in tests. Faults: input/invalid, config/unreadable, state/unwritten. */
export async function installDns(root: string, server: ListenAddress): Promise<SystemChange> {
  if ((await readState(root)) !== undefined) {
    throw new Fault('input/invalid', 'The system uses `inxt resolver` already.', {
      hint: 'Run `inxt resolver uninstall` first.',
    })
  }
  const manager = await managerOf(root)
  const before = await readFile(join(root, resolvConf), 'utf8').catch(() => '')
  const path = changedFiles[manager]
  const content = comment + configurationFor(manager, server, before)
  const saved = await save(root, path, content)
  const isNewFolder = !existsSync(join(root, dirname(path)))
  const state: SavedState = { version: 1, manager, files: [saved], isNewFolder }
  // Saved before anything is changed, so that an interrupted run can be undone.
  await writeWhole(join(root, stateFile), `${JSON.stringify(state, null, 2)}\n`, { file: 0o600 })
  // A link is replaced, not written through: its target belongs to another program.
  await replace(join(root, path), content)
  return { manager, files: [path], commands: reloads[manager] }
}

export async function isDnsInstalled(root: string): Promise<boolean> {
  return (await readState(root)) !== undefined
}

/** Like `installDns`, also for a system that it has changed before. */
export async function repairDns(root: string, server: ListenAddress): Promise<SystemChange> {
  const state = await readState(root)
  if (state === undefined) return installDns(root, server)
  const { manager, files } = state
  const text = await readFile(join(root, files[0]!.path), 'utf8').catch(() => '')
  const named = /^(?:DNS=|servers=|nameserver )(.+)$/m.exec(text)?.[1] ?? ''
  const namesServer = named === listenAddressText(server) || (named === server.address && server.port === 53)
  // Without the empty value, the servers of resolved.conf come before ours.
  const isOutdated = manager === 'systemd-resolved' && !/^DNS=$/m.test(text)
  // If another program has replaced our file, its content is what must be restored later.
  if (!text.startsWith(comment)) await forget(root, state)
  else if (namesServer && !isOutdated) return { manager, files: files.map(({ path }) => path), commands: [] }
  else await uninstallDns(root, true)
  return installDns(root, server)
}

/** Faults: input/invalid if nothing was installed, or if a file was changed since and `isForced` is not set. */
export async function uninstallDns(root: string, isForced: boolean): Promise<SystemChange> {
  const state = await readState(root)
  if (state === undefined) throw new Fault('input/invalid', 'The system does not use `inxt resolver`.')
  for (const { path, writtenHash } of state.files) {
    const now = await readFile(join(root, path), 'utf8').catch(() => '')
    if (isForced || (now.startsWith(comment) && hash('sha256', now) === writtenHash)) continue
    throw new Fault('input/invalid', `/${path} was changed after \`inxt resolver install\`.`, {
      hint: 'Look at the file. With --force, it is replaced by what was there before the installation.',
    })
  }
  for (const file of state.files) await restore(join(root, file.path), file)
  await forget(root, state)
  return {
    manager: state.manager,
    files: state.files.map(({ path }) => path),
    commands: reloads[state.manager],
  }
}

async function forget(root: string, { manager, isNewFolder }: SavedState): Promise<void> {
  await rm(join(root, stateFileIn(root)))
  // The folder stays if others have put files into it.
  if (isNewFolder) await rmdir(join(root, dirname(changedFiles[manager]))).catch(() => {})
}

/** The program that writes resolv.conf: by its mark in the file, or by the link to its own file. */
async function managerOf(root: string): Promise<Manager> {
  const path = join(root, resolvConf)
  const target = await readlink(path).catch(() => '')
  const text = await readFile(path, 'latin1').catch(() => '')
  if (target.includes('systemd/resolve') || text.includes('127.0.0.53')) return 'systemd-resolved'
  const isManaged = target.includes('NetworkManager') || text.includes('Generated by NetworkManager')
  return isManaged ? 'NetworkManager' : 'resolv.conf'
}

function configurationFor(manager: Manager, { address, port }: ListenAddress, before: string): string {
  if (manager === 'systemd-resolved') {
    // The empty value drops the servers of resolved.conf, and `~.` sends all names here, where they are validated.
    const server = listenAddressText({ address, port })
    return `[Resolve]\nDNS=\nDNS=${server}\nDomains=~.\nDNSSEC=no\nCache=no-negative\n`
  }
  if (port !== 53) {
    throw new Fault('input/invalid', `${manager} can only use DNS servers at port 53, not ${port}.`, {
      hint: 'Start the resolver with --listen 127.0.0.1:53 (docs/resolver/installation.md says how), or add --service.',
    })
  }
  if (manager === 'NetworkManager') return `[global-dns-domain-*]\nservers=${address}\n`
  // The resolver still queries the servers that were here, for the names of their network.
  const former = Array.from(
    before.matchAll(/^[ \t]*(nameserver\s.*)$/gm),
    ([, line]) => `# before: ${line}\n`,
  )
  const kept = Array.from(
    before.matchAll(/^[ \t]*(?:search|domain|options|sortlist)\b.*$/gm),
    ([line]) => `${line}\n`,
  )
  return `${former.join('')}${kept.join('')}nameserver ${address}\noptions edns0 trust-ad\n`
}

async function save(root: string, path: string, written: string): Promise<SavedFile> {
  const writtenHash = hash('sha256', written)
  const full = join(root, path)
  try {
    const found = await lstat(full)
    if (found.isSymbolicLink()) return { path, writtenHash, kind: 'link', target: await readlink(full) }
    const { mode, uid, gid } = found
    const content = (await readFile(full)).toString('base64')
    return { path, writtenHash, kind: 'file', content, mode: mode & 0o7777, uid, gid }
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== 'ENOENT') throw unreadable(full, cause)
    return { path, writtenHash, kind: 'absent' }
  }
}

async function replace(path: string, content: string | Uint8Array, mode = 0o644): Promise<void> {
  await writeWhole(path, content, { file: mode })
  await chmod(path, mode).catch(cause => {
    throw unwritten(path, cause)
  })
}

async function restore(path: string, saved: SavedFile): Promise<void> {
  if (saved.kind === 'file') {
    await replace(path, Buffer.from(saved.content, 'base64'), saved.mode & 0o777)
    await chown(path, saved.uid, saved.gid)
    return
  }
  await rm(path, { force: true })
  if (saved.kind === 'link') await symlink(saved.target, path)
}

function stateFileIn(root: string): string {
  return [stateFile, earlierStateFile].find(path => existsSync(join(root, path))) ?? stateFile
}

async function readState(root: string): Promise<SavedState | undefined> {
  const file = stateFileIn(root)
  const state = (await readJson(join(root, file))) as SavedState | undefined
  if (state === undefined) return undefined
  const { version, manager, files } = state
  if (version === 1 && files?.length === 1 && files[0]?.path === changedFiles[manager]) return state
  throw new Fault('state/broken', `/${file} is damaged, or was written by another release of inxt.`)
}
