// Starts and removes the resolver's systemd service. Each step looks at what is there, so a second run repairs.

import { spawnSync } from 'node:child_process'
import { existsSync, statSync } from 'node:fs'
import { rm, rmdir } from 'node:fs/promises'
import { dirname } from 'node:path'
import { Fault, withoutFault } from '../../../base/fault.ts'
import { readOptionalText } from '../../../base/io/file.ts'
import { flushFileSystem } from '../../../base/io/flush-files.ts'
import { poll } from '../../../base/io/poll.ts'
import { versionText } from '../../../base/io/version.ts'
import { queryDns } from '../../../resolver/io/dns-client.ts'
import { types } from '../../../resolver/wire/codes.ts'
import { hiddenPath, installUnit, programArgs, shippedUnit, succeeds } from '../edge/systemd-service.ts'
import { propertyOf, runProgram, systemctl } from '../upgrade/run-program.ts'
import { servicePaths } from './installed-paths.ts'
import {
  hasOwnCommand,
  isInstalledUnit,
  resolverUnit,
  resolverUnitText,
  serviceAddress,
} from './systemd-unit.ts'

/** A small machine compiles long lists at the first start. */
const startMs = 180_000
const temporaryPath = /^\/(tmp|var\/tmp|run)\//
const nobody = { uid: 65_534, gid: 65_534 }

/** Changes nothing. Fault config/invalid. */
export async function requireServiceSupport(): Promise<void> {
  const refuse = (what: string, hint: string): never => {
    throw new Fault('config/invalid', what, { meaning: 'Nothing was changed.', hint })
  }
  if (!existsSync('/run/systemd/system'))
    refuse(
      'systemd is not running on this machine',
      'Let its service manager start `inxt resolver`. For a household, set `listen` and `allow` in resolver.yaml.',
    )
  requireRoot()
  const temporary = programArgs().find(path => temporaryPath.test(path))
  if (temporary !== undefined)
    refuse(
      `${temporary} is in a temporary folder, so this machine could be without DNS after a reboot`,
      'Install Node.js and inxt in /usr or /opt, for example with `sudo npm install -g`.',
    )
  const closed = programArgs().find(path =>
    // The unit mounts such a path, so the rights of the home folder do not count.
    hiddenPath.test(path)
      ? (statSync(path).mode & 0o004) === 0
      : spawnSync('test', ['-r', path], nobody).status === 1,
  )
  if (closed !== undefined)
    refuse(
      `the service cannot read ${closed}`,
      'Make the program and its folders readable for all users, or install it again with `umask 022`.',
    )
  if (hasOwnCommand((await readOptionalText(servicePaths.unit)) ?? ''))
    refuse(
      `${servicePaths.unit} has a command of its own`,
      `Move its options to ${servicePaths.configuration} or to \`systemctl edit ${resolverUnit}\`, and delete it.`,
    )
}

export function requireRoot(): void {
  if (process.getuid?.() === 0) return
  throw new Fault('config/invalid', 'only root can install or remove the service', {
    meaning: 'Nothing was changed.',
    hint: 'Run the command with sudo. If sudo does not find it, begin with `sudo env "PATH=$PATH" inxt`.',
  })
}

/** Resolves when the service answers at the addresses. A healthy one with the same unit and settings runs on. */
export async function startResolver(addresses: readonly string[], hasNewSettings: boolean): Promise<void> {
  const text = resolverUnitText(await shippedUnit(resolverUnit), programArgs(), versionText())
  const isNewUnit = await installUnit(resolverUnit, text)
  await flushFileSystem(dirname(servicePaths.unit))
  if (hasNewSettings || isNewUnit || !(await answersAt(addresses))) await restartResolver(addresses)
}

/** Fault net/unreachable quotes the log of the service. */
export async function restartResolver(addresses: readonly string[]): Promise<void> {
  const since = `--since=@${Math.floor(Date.now() / 1000)}`
  await systemctl('reset-failed', resolverUnit).catch(withoutFault)
  await systemctl('restart', resolverUnit).catch(withoutFault)
  const pid = await propertyOf(resolverUnit, 'MainPID')
  const outcome = await poll({ withinMs: startMs, pauseMs: 250 }, async () => {
    if (pid === '0' || pid !== (await propertyOf(resolverUnit, 'MainPID'))) return 'ended'
    return (await answersAt(addresses)) && 'answers'
  })
  if (outcome === 'answers') return
  const log = await runProgram(['journalctl', '-qu', resolverUnit, '-n12', '-ocat', since]).catch(() => '')
  const what = outcome === 'ended' ? 'does not start' : `does not answer at ${addresses.join(' and ')}`
  throw new Fault('net/unreachable', `the service ${resolverUnit} ${what}:\n${log}`)
}

async function answersAt(addresses: readonly string[]): Promise<boolean> {
  const query = { port: serviceAddress.port, name: 'localhost', type: types.A, timeoutMs: 2000 }
  const answers = addresses.map(server => queryDns({ ...query, server }).catch(withoutFault))
  return !(await Promise.all(answers)).includes(undefined)
}

/** Whether `inxt resolver install` made a service, whose unit somebody may have deleted since. */
export async function hasInstalledService(): Promise<boolean> {
  const text = await readOptionalText(servicePaths.unit)
  if (text !== undefined) return isInstalledUnit(text)
  // A unit in another folder is that of the user or of a distribution.
  return (
    succeeds('systemctl', 'is-active', resolverUnit) &&
    !existsSync(await propertyOf(resolverUnit, 'FragmentPath'))
  )
}

/** Keeps the settings and the cache. */
export async function removeService(): Promise<void> {
  // These two fail for a unit that is not there.
  await systemctl('disable', resolverUnit).catch(withoutFault)
  await systemctl('reset-failed', resolverUnit).catch(withoutFault)
  if ((await propertyOf(resolverUnit, 'ActiveState')) !== 'inactive') await systemctl('stop', resolverUnit)
  await rm(servicePaths.unit, { force: true })
  await systemctl('daemon-reload')
  await rmdir(dirname(servicePaths.profile)).catch(() => {})
}
