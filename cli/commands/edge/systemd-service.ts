// Installs and starts the edge as a service of systemd, with the unit of deploy/systemd.

import { spawnSync } from 'node:child_process'
import { existsSync, lstatSync, realpathSync } from 'node:fs'
import { chmod, readdir, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { Fault } from '../../../base/fault.ts'
import { requireGlibc } from '../../../base/io/c-library.ts'
import { makeFolder, readOptionalText, readTextFile, writeWhole } from '../../../base/io/file.ts'
import { flushFileSystem } from '../../../base/io/flush-files.ts'
import { isInContainer } from '../../../base/io/in-container.ts'
import { service } from '../../../client/server/usual-paths.ts'

const unit = 'inxt-edge'
/** Candidate paths: from a checkout, then from the built program. */
const shippedFolders = ['../../../deploy/systemd/', '../../../../deploy/systemd/']
/** The link that an upgrade switches. */
export const releaseLink = '/opt/inxt/current'
/** ProtectHome and PrivateTmp hide these folders from the service. */
export const hiddenPath = /^\/(root|home|tmp|var\/tmp|run\/user)(\/|$)/

export const logHint = `\`journalctl -u ${unit}\` shows its log.`

export interface ServicePaths {
  readonly data: string
  readonly config: string
}

/** A unit in /etc cannot be masked, so the Debian package has that of the edge here. */
export const packagedUnitFile = `/usr/lib/systemd/system/${unit}.service`

export function unitFileOf(name: string): string {
  const local = `/etc/systemd/system/${name}.service`
  const isPackaged = name === unit && ['/opt/inxt/package', packagedUnitFile].some(existsSync)
  return isPackaged && !lstatSync(local, { throwIfNoEntry: false })?.isFile() ? packagedUnitFile : local
}

/** Returns the command line that starts this program. */
export function programArgs(): string[] {
  const script = realpathSync(process.argv[1]!)
  const isRelease = existsSync(releaseLink) && script.startsWith(`${realpathSync(releaseLink)}/`)
  return isRelease ? [`${releaseLink}/bin/inxt`] : [process.execPath, script]
}

/** Many hints recommend `inxt edge join`, which a container runs at each start. */
const containerHint =
  'A container needs --foreground. If its edge runs already, put the options into OPTIONS of Compose or ' +
  'Kubernetes, and restart it (docs/operating/containers.md).'

/** Throws Fault config/invalid if this machine cannot run the service. */
export function requireSystemd({ data, config }: ServicePaths): void {
  const without = 'With --foreground, the edge runs in this terminal instead.'
  const refuse = (what: string, hint: string): never => {
    throw new Fault('config/invalid', what, { meaning: 'The edge runs as a systemd service.', hint })
  }
  requireGlibc('the service of an edge', 28)
  if (!existsSync('/run/systemd/system'))
    refuse('systemd is not running on this machine', isInContainer() ? containerHint : without)
  if (process.getuid?.() !== 0)
    refuse('only root can install the service', `Run the command with sudo. ${without}`)
  const hidden = [...programArgs(), data, config].find(path => hiddenPath.test(path))
  if (hidden !== undefined) {
    const hint = 'Keep Node.js and inxt in /usr or /opt (`sudo npm install -g`), and the data in /var/lib.'
    refuse(`the service cannot read ${hidden}, which is in a home or temporary folder`, hint)
  }
  // StateDirectory= would fail with a bare status 238.
  if (lstatSync(service.data, { throwIfNoEntry: false })?.isSymbolicLink())
    refuse(
      `systemd cannot use ${service.data}, which is a symbolic link`,
      'Remove the link, and name its target with --data. A bind mount in its place also works.',
    )
}

export function run(program: string, ...args: string[]): void {
  const { status, stderr, error } = spawnSync(program, args, { encoding: 'utf8' })
  if (error !== undefined) throw new Fault('tool/missing', `${program} did not run: ${error.message}`)
  if (status === 0) return
  throw new Fault('config/invalid', `\`${program} ${args.join(' ')}\` failed: ${stderr.trim()}`, {
    meaning: 'The edge service is not running.',
    hint: `${logHint} Run the same command again after fixing the cause.`,
  })
}

export const succeeds = (program: string, ...args: string[]): boolean =>
  spawnSync(program, args, { stdio: 'ignore' }).status === 0

/** The group outlives a deleted user unless login.defs has USERGROUPS_ENAB. */
export function newUserArgs(home: string, hasGroup: boolean, user: string = service.user): string[] {
  const group = hasGroup ? ['--gid', user] : ['--user-group']
  return ['--system', ...group, '--home-dir', home, '--shell', '/usr/sbin/nologin', user]
}

/** Creates the user of the service and its folders, unless they exist. */
export async function prepareService({ data, config }: ServicePaths): Promise<void> {
  const { user } = service
  if (!succeeds('id', user)) run('useradd', ...newUserArgs(data, succeeds('getent', 'group', user)))
  // The umask of the caller must not lock the service out.
  if (await makeFolder(dirname(config))) await chmod(dirname(config), 0o755)
  await makeFolder(data, 0o700)
  run('chown', `${user}:`, data)
  const { uid, gid } = await stat(data)
  const closed = programArgs().find(path => spawnSync('test', ['-r', path], { uid, gid }).status === 1)
  if (closed !== undefined)
    throw new Fault('config/invalid', `the user ${user} cannot read ${closed}`, {
      meaning: 'The service would fail at its next start.',
      hint: 'Make the program and its folders readable for all users, or install it again with `umask 022`.',
    })
}

/** Makes the user of the service the owner of its data. It only reads the settings, which commands of root trust. */
export function giveToService({ data, config }: ServicePaths): void {
  run('chown', '-R', `${service.user}:`, data)
  if (config.startsWith(`${data}/`)) return
  run('chown', `root:${service.user}`, config)
  run('chmod', 'g=r', config)
}

/** systemd.syntax(7) and systemd.service(5) define the quoting. */
export function quoted(arg: string): string {
  return /^[\w@+./-]+$/.test(arg) ? arg : JSON.stringify(arg).replaceAll('%', '%%')
}

export function commandLine(args: readonly string[]): string {
  return args
    .map(quoted)
    .join(' ')
    .replaceAll('$', () => '$$')
}

export function unitText(
  shipped: string,
  program: readonly string[],
  { data, config }: ServicePaths,
): string {
  const args = [...program, 'edge', '--data', data, '--config', config]
  const lines = [`ExecStart=${commandLine(args)}`]
  if (data !== service.data) lines.push(`ReadWritePaths=${quoted(data)}`)
  return shipped.replace(/^ExecStart=.*$/m, () => lines.join('\n'))
}

export function shippedUnit(name: string): Promise<string> {
  const paths = shippedFolders.map(folder =>
    // Test inputs: deploy/systemd
    fileURLToPath(new URL(`${folder}${name}.service`, import.meta.url)),
  )
  return readTextFile(paths.find(existsSync)!)
}

/** Writes and enables a unit. Returns whether its text is new. */
export async function installUnit(name: string, text: string): Promise<boolean> {
  const isNew = text !== (await readOptionalText(unitFileOf(name)))
  if (isNew) {
    await writeWhole(unitFileOf(name), text, { file: 0o644 })
    run('systemctl', 'daemon-reload')
  }
  if (!succeeds('systemctl', 'is-enabled', name)) run('systemctl', 'enable', name)
  return isNew
}

/** Resolves when the edge listens. Returns false if it ran already, and with the same unit and settings. */
export async function startService(paths: ServicePaths, hasNewSettings: boolean): Promise<boolean> {
  const isNewUnit = await installUnit(unit, unitText(await shippedUnit(unit), programArgs(), paths))
  // useradd, chown and systemctl do not flush their changes to disk.
  for (const folder of [dirname(unitFileOf(unit)), paths.data]) await flushFileSystem(folder)
  if (!isNewUnit && !hasNewSettings && succeeds('systemctl', 'is-active', unit)) return false
  run('systemctl', 'restart', unit)
  return true
}

/** Returns the operator's drop-ins that run the edge as root. */
export async function rootDropIns(): Promise<string[]> {
  const found: string[] = []
  for (const name of await readdir(service.dropIns).catch(() => [])) {
    const path = join(service.dropIns, name)
    if (name.endsWith('.conf') && /^\s*User\s*=\s*(root|0)?\s*$/m.test(await readTextFile(path)))
      found.push(path)
  }
  return found
}
