// `inxt resolver install --service` and `--household` on Linux.
//
// All checks come before the first change. This machine switches to the resolver last, and only if that finds names.

import { spawnSync } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { join } from 'node:path'
import { Fault, isFault, withoutFault } from '../../../base/fault.ts'
import { callEdge } from '../../../base/io/edge-client.ts'
import { fileLimits, readOptionalText } from '../../../base/io/file.ts'
import { lockFolder } from '../../../base/io/folder-lock.ts'
import { ignoreProxy } from '../../../base/io/https-proxy.ts'
import type { ListenAddress } from '../../../base/io/listen.ts'
import { parseListenAddress } from '../../../base/io/listen-address.ts'
import { configuredPassphrase, readSecretFile } from '../../../base/io/passphrase.ts'
import { poll } from '../../../base/io/poll.ts'
import { parse } from '../../../base/schema.ts'
import { accessRoutes } from '../../../local-resolver/api/access.ts'
import { resolverApi } from '../../../local-resolver/api/routes.ts'
import type { ResolverStatus } from '../../../local-resolver/api/status.ts'
import { readAsOwner, runAsOwner, writeAsOwner } from '../../../local-resolver/io/files-as-owner.ts'
import { hashPassword } from '../../../local-resolver/page/sign-in.ts'
import { choosePassphrase } from '../../passphrase-prompt.ts'
import { createTerminal } from '../../terminal.ts'
import { installUnit } from '../edge/systemd-service.ts'
import { systemctl } from '../upgrade/run-program.ts'
import { type Draft, draftConfiguration, writeDraft } from './configuration-draft.ts'
import { findsNames } from './finds-names.ts'
import { findHomeNetwork, type HomeNetwork, listensAt } from './home-network.ts'
import { printRouterSettings, printService } from './install-report.ts'
import { ownConfigurationFile, restoreStateLink, servicePaths } from './installed-paths.ts'
import { removeService, requireServiceSupport, startResolver } from './linux-service.ts'
import { offerPageSecret } from './offer-page-secret.ts'
import { requireFreePort } from './port-holders.ts'
import { releaseSystemDns, switchSystemDns } from './switch-dns.ts'
import { hasUsableFolders, repairFolders } from './system-user.ts'
import { resolverUnit, serviceAddress } from './systemd-unit.ts'

/** The resolver may have to try each of its routes. */
const firstLookupMs = 20_000
const reloadMs = 10_000
const downloadMs = 20_000

export async function installService(
  isHousehold: boolean,
  passphraseFile: string | undefined,
): Promise<void> {
  await requireServiceSupport()
  // The umask of the caller must not lock the service out.
  process.umask(0o022)
  ignoreProxy()
  await using stack = new AsyncDisposableStack()
  stack.defer(await lockFolder('/run/inxt-resolver-install'))
  restoreStateLink()
  // The checks need the settings.
  await readAsOwner(servicePaths.configuration, fileLimits.json).catch(repairFolders)
  const home = isHousehold ? await findHomeNetwork() : undefined
  const draft = await draftConfiguration([servicePaths.configuration, ...usersFiles()], isHousehold)
  const { settings } = draft
  const page = settings.page === 'off' ? undefined : parseListenAddress('page', settings.page, 5380, true)
  await requireUsable(draft, home, page)
  const password = isHousehold && settings.passwordHash === '' ? await newPassword(passphraseFile) : undefined
  const added = { ...draft.added, ...(password && { passwordHash: await hashPassword(password.text) }) }

  const terminal = createTerminal()
  terminal.line()
  await terminal.step(`the service ${resolverUnit} answers`, () =>
    startOrUndo({ ...draft, added }, [serviceAddress.address, ...(home ? [home.ipv4] : [])]),
  )
  try {
    // The service also answers if it has fallen back to its last settings.
    const problem = await lastingProblem(page)
    if (problem)
      throw new Fault('config/invalid', problem, { hint: 'Correct it, and run this command again.' })
    await terminal.step('it looks up names', () => requireLookups(page))
    await terminal.step('this machine uses it', () => switchSystemDns(serviceAddress))
    if (page !== undefined) await downloadPendingLists(page)
  } finally {
    // A generated password is shown only now.
    printService(terminal, { draft, home, page, password, status: await statusAt(page) })
  }
  if (home !== undefined) await printRouterSettings(terminal, home, settings, page)
}

/** `inxt resolver import` may have run with or without sudo. */
function usersFiles(): string[] {
  const user = process.env['SUDO_USER']
  const entry = user && spawnSync('getent', ['passwd', '--', user], { encoding: 'utf8' }).stdout
  const home = entry?.split(':')[5]
  return [ownConfigurationFile(), ...(home ? [join(home, '.config/inxt/resolver.yaml')] : [])]
}

async function requireUsable(
  { source, settings }: Draft,
  home: HomeNetwork | undefined,
  page: ListenAddress | undefined,
): Promise<void> {
  const refuse = (what: string, hint: string): never => {
    throw new Fault('config/invalid', what, { meaning: 'Nothing was changed.', hint })
  }
  if (home !== undefined && !listensAt(settings, home.ipv4))
    refuse(`${source}: listen does not include ${home.ipv4}:53`, 'Add 0.0.0.0:53, or remove the setting.')
  if (home !== undefined && settings.allow.length === 0)
    refuse(`${source}: allow names no network`, 'Write "allow: local", or name the networks of your home.')
  const addresses = [serviceAddress.address, ...(home?.addresses ?? [])]
  await requireFreePort(serviceAddress.port, ['udp', 'tcp'], addresses)
  if (page !== undefined)
    await requireFreePort(page.port, ['tcp'], page.address === '0.0.0.0' ? addresses : [page.address])
  // Wrong rights may be the cause, and are repaired later.
  const problem = source === servicePaths.configuration && hasUsableFolders() && (await lastingProblem(page))
  if (problem) refuse(problem, `Correct ${source}, and run this command again.`)
}

/** Returns why a running service rejects its configuration, although it has read that again. */
async function lastingProblem(page: ListenAddress | undefined): Promise<string | undefined> {
  const problem = async () => (await statusAt(page))?.configuration.problem ?? undefined
  if ((await problem()) === undefined) return undefined
  runAsOwner(servicePaths.configuration, 'touch -c "$1"')
  await poll({ withinMs: reloadMs, pauseMs: 500 }, async () => (await problem()) === undefined)
  return problem()
}

async function newPassword(file: string | undefined): Promise<{ text: string; isGenerated: boolean }> {
  const given = await (file ? readSecretFile(file) : configuredPassphrase({}))
  if (given === undefined && !process.stdin.isTTY) return { text: generatePassword(), isGenerated: true }
  if (given === undefined) createTerminal(process.stderr).line("Choose the password of the resolver's page.")
  const password = given ?? (await choosePassphrase({}))
  parse(accessRoutes.setPassword.body, { password }, 'input/invalid', 'the new password')
  return { text: password, isGenerated: false }
}

/** Has 79 bits, and no characters that look alike. */
function generatePassword(): string {
  const characters = 'abcdefghjkmnpqrstuvwxyz23456789'
  const group = (): string =>
    Array.from({ length: 4 }, () => characters[randomInt(characters.length)]).join('')
  return Array.from({ length: 4 }, group).join('-')
}

async function startOrUndo(draft: Draft, addresses: readonly string[]): Promise<void> {
  const { configuration, unit } = servicePaths
  const before = {
    settings: await readAsOwner(configuration, fileLimits.json),
    unit: await readOptionalText(unit),
  }
  const isRepaired = await repairFolders()
  try {
    await startResolver(addresses, (await writeDraft(configuration, draft)) || isRepaired)
  } catch (error) {
    await releaseSystemDns()
    if (before.settings === undefined) runAsOwner(configuration, 'rm -f "$1"')
    else await writeAsOwner(configuration, before.settings, { file: 0o600 })
    if (before.unit === undefined) await removeService()
    else {
      await installUnit(resolverUnit, before.unit)
      await systemctl('restart', resolverUnit).catch(withoutFault)
    }
    if (!isFault(error)) throw error
    throw new Fault('config/invalid', error.message, {
      meaning: 'The changes were undone.',
      hint: `Correct the cause${draft.source ? `, which may be in ${draft.source}` : ''}. Then run this command again.`,
      cause: error,
    })
  }
}

async function requireLookups(page: ListenAddress | undefined): Promise<void> {
  if (await poll({ withinMs: firstLookupMs, pauseMs: 1000 }, () => findsNames(serviceAddress, page))) return
  await releaseSystemDns()
  const problem = (await statusAt(page))?.problem
  throw new Fault(
    'net/unreachable',
    `the resolver cannot look up names${problem ? `, because ${problem}` : ''}`,
    {
      meaning:
        'The service is installed and runs, but this machine does not use it, and other devices should not yet.',
      hint:
        page === undefined
          ? 'Make sure that `dig @127.0.0.1 example.com` works and is not blocked. Then run this command again.'
          : 'Run `sudo inxt doctor --resolver` to find the cause. Then run this command again.',
    },
  )
}

/** Lets the report name the result of the first downloads. A slow one continues in the service. */
async function downloadPendingLists(page: ListenAddress): Promise<void> {
  const pending = (await statusAt(page))?.lists.filter(({ isPending }) => isPending) ?? []
  if (pending.length > 0) createTerminal().line('  downloading the lists')
  const download = (list: string) =>
    callEdge(offerPageSecret(page), resolverApi.updateLists, { body: { list }, timeoutMs: downloadMs })
  await Promise.all(pending.map(({ file }) => download(file).catch(withoutFault)))
}

async function statusAt(page: ListenAddress | undefined): Promise<ResolverStatus | undefined> {
  return page && callEdge(offerPageSecret(page), resolverApi.status).catch(withoutFault)
}
