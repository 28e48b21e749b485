// Finds what a network uses that release 0.5.0 does not serve. It reads an edge's data, so the edge may be stopped.

import { existsSync } from 'node:fs'
import { basename, join } from 'node:path'
import * as v from 'valibot'
import { isInForce, isNewerThan050, ruleChange } from '../../base/api/rules.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { checkState } from '../../base/io/state-file.ts'
import { isServerOfSuffix } from '../../base/name-server-pair.ts'
import { identityIn } from '../../client/io/edge-identity.ts'
import type { Settings } from '../../config/all-settings.ts'
import { openScratchFolder } from '../../daemon/backup/scratch-folder.ts'
import { copyState } from '../../daemon/backup/write-backup.ts'
import { fromStoredRule } from '../../edge/rules/stored-rule.ts'
import { openSealedBox } from '../../overlay/io/sealed-box.ts'
import { networkIdOf } from '../../registry-contract/deployment/contract-addresses.ts'
import { readAddresses } from '../../registry-contract/io/deployment/read-contract-addresses.ts'
import type { Registry } from '../../registry-contract/names/registry.ts'
import { nameOf, stateOf } from '../../registry-contract/names/rights.ts'
import type { Roster } from '../../registry-contract/names/roster.ts'
import type { Team } from '../../registry-contract/names/team.ts'
import { signerOfText } from '../../registry-contract/signed/signed-text.ts'
import { secretsPurpose, signerOfSecret } from '../../registry-contract/signed/site-secret.ts'
import { parseConfirmed } from '../../resolver/delegation/save-confirmed-domains.ts'
import { nameText } from '../../resolver/wire/name.ts'
import { LogFile, logFilesIn } from '../../services/domains/io/log-file.ts'
import { decodeSecrets, secretsKey } from '../../services/functions/site-secrets.ts'
import { openSqliteStore } from '../../services/key-value/io/sqlite-store.ts'
import { isSpaceOf, labelOfSpace } from '../../services/key-value/value-spaces.ts'
import { partnerStatement } from '../../services/partners/partnerships.ts'
import { readSavedNames } from '../backups/saved-names.ts'

export interface Unsupported {
  /** What release 0.5.0 does, as a sentence that the names complete. */
  readonly effect: string
  readonly names: readonly string[]
}

interface PrivateNetwork {
  readonly id: string
  readonly team: Team
  readonly registry: Pick<Registry, 'lookup'>
}

const readFiles = ['identity.pem', 'chain', 'domains', 'domains.json', 'statements', 'values.sqlite']

/** Works on a copy, because a running edge has its databases open. Faults: config/unreadable, state/*, store/full. */
export async function findUnsupported(data: string, settings: Settings): Promise<Unsupported[]> {
  using scratch = await openScratchFolder()
  await copyState(data, scratch.path, readFiles)
  const network = await readPrivateNetwork(scratch.path, settings['chain.addresses'])
  return await unsupportedIn(scratch.path, settings['edge.suffix'], network)
}

export async function readPrivateNetwork(
  copy: string,
  addressFile: string,
): Promise<PrivateNetwork | undefined> {
  if (!existsSync(join(copy, 'chain', 'blocks'))) return undefined
  const addresses = await readAddresses(addressFile)
  if (addresses === undefined) throw new Fault('config/unreadable', `${addressFile} does not exist`)
  const { team, registry } = await readSavedNames(copy, addresses)
  return team && { id: networkIdOf(addresses), team, registry }
}

export async function unsupportedIn(
  copy: string,
  suffix: string,
  network?: PrivateNetwork,
): Promise<Unsupported[]> {
  const all = [
    { effect: 'It does not answer for these domains', names: await domainsIn(copy, suffix, network?.team) },
    { effect: 'It ignores or widens these rules with a query or a ban', names: await rulesIn(copy) },
    { effect: 'It neither updates nor serves the copies of these partners', names: await partnersIn(copy) },
    ...(network?.team.people.devices.all().length ? await madeByDevices(copy, network) : []),
  ]
  return all.filter(({ names }) => names.length > 0)
}

async function domainsIn(copy: string, suffix: string, team: Team | undefined): Promise<string[]> {
  const added = new Set(team?.claims().flatMap(({ name, isAdded }) => (isAdded ? name : [])))
  const served = await readSaved(join(copy, 'domains.json'), parseConfirmed)
  return served.flatMap(({ domain, delegation: { hosts, owner, pending } }) => {
    const lacksToken = added.has(domain) && owner !== undefined
    const hasSharedServers =
      pending === undefined && hosts.some(({ name }) => isServerOfSuffix(nameText(name).slice(0, -1), suffix))
    return lacksToken || hasSharedServers ? domain : []
  })
}

async function rulesIn(copy: string): Promise<string[]> {
  return (await readStatements(copy, 'rules', ruleChange)).flatMap(([site, change]) => {
    if (change.rule === undefined || !isInForce(change, Date.now())) return []
    return isNewerThan050(fromStoredRule(change.rule)) ? `${change.id} of ${site}` : []
  })
}

async function partnersIn(copy: string): Promise<string[]> {
  const names = (await readStatements(copy, 'partners', partnerStatement)).flatMap(([, one]) => {
    const isPartnership = one.type === 'owner' || (one.type === 'host' && one.ownerKey !== undefined)
    return isPartnership && one.endedBy === undefined ? one.name : []
  })
  return [...new Set(names)]
}

async function madeByDevices(copy: string, network: PrivateNetwork): Promise<Unsupported[]> {
  const roster = network.team.people
  const devices = roster.devices.all().filter(({ isRevoked }) => !isRevoked)
  return [
    {
      effect: 'It refuses these devices',
      names: devices.map(({ name, member }) => `${name} of ${nameOf(roster, member)}`),
    },
    { effect: 'It refuses these keys, which devices created', names: keysOf(network) },
    { effect: 'It hides these secrets, which devices set', names: await secretsIn(copy, roster) },
    { effect: 'It hides the previews that devices published for', names: await previewsIn(copy, roster) },
    {
      effect: 'Its commands can neither list nor change the records of these domains, which devices changed',
      names: await zonesIn(copy, network),
    },
  ]
}

/** A revoked device counts too, because what it signed before stays valid. */
const isDevice = (roster: Roster, account = ''): boolean => roster.devices.get(account) !== undefined

function keysOf({ team: { people }, registry }: PrivateNetwork): string[] {
  const tokens = people
    .keys()
    .filter(key => isDevice(people, key.sponsor) && stateOf(key, Date.now()) === 'valid')
  const deployKeys = people.deployKeys().filter(({ label, account, sponsor, isRevoked }) => {
    const site = registry.lookup(label, 0)
    return isDevice(people, sponsor) && !isRevoked && [site?.delegate, site?.zoneDelegate].includes(account)
  })
  return [...tokens.map(({ name }) => name), ...deployKeys.map(({ label }) => `the deploy key of ${label}`)]
}

async function secretsIn(copy: string, roster: Roster): Promise<string[]> {
  const { key } = await identityIn(copy)
  const values = await openSqliteStore({
    path: join(copy, 'values.sqlite'),
    bytesMax: 2 ** 42,
    siteBytesMax: 0,
    now: Date.now,
    onBroken: () => {
      throw new Fault('state/broken', 'values.sqlite is damaged')
    },
  })
  try {
    const spaces = values.sites().filter(space => isSpaceOf('secrets', space))
    return spaces.flatMap(space => {
      const site = labelOfSpace(space)
      const box = values.get(space, secretsKey)?.value
      return decodeSecrets(box && openSealedBox(box, key, secretsPurpose))
        .filter(secret => secret.value !== null && isDevice(roster, signerOfSecret(site, secret)))
        .map(secret => `${secret.key} of ${site}`)
    })
  } finally {
    await values.close()
  }
}

async function previewsIn(copy: string, roster: Roster): Promise<string[]> {
  const stored = v.object({ by: v.string(), note: v.object({ isPreview: v.boolean() }) })
  const notes = await readStatements(copy, 'versions', stored)
  const previews = notes.filter(
    ([, { by, note }]) => note.isPreview && roster.devices.get(by)?.isRevoked === false,
  )
  return [...new Set(previews.map(([site]) => site))]
}

async function zonesIn(copy: string, { id, team }: PrivateNetwork): Promise<string[]> {
  const claims = new Set(team.claims().map(({ name, owner }) => `${name} ${owner}`))
  const domains: string[] = []
  for (const file of await logFilesIn(join(copy, 'domains'))) {
    const log = await new LogFile(file).read(id)
    const { domain, owner } = log.id
    if (!claims.has(`${domain} ${owner}`)) continue
    const hasRefusedChange = log.changes.some(change => {
      const signer = log.accountOf(change, signerOfText)
      // Release 0.5.0 accepts the device that claimed the domain.
      return signer !== owner && isDevice(team.people, signer)
    })
    if (hasRefusedChange) domains.push(domain)
  }
  return domains.sort()
}

function readStatements<S extends v.GenericSchema>(copy: string, kind: string, statement: S) {
  const file = v.object({ statements: v.array(v.tuple([v.string(), statement])) })
  return readSaved(join(copy, 'statements', `${kind}.json`), json => {
    const { success, output } = v.safeParse(file, json)
    return success ? output.statements : undefined
  })
}

async function readSaved<T>(
  file: string,
  parse: (json: unknown) => readonly T[] | undefined,
): Promise<readonly T[]> {
  const found = await checkState(file, parse)
  if (isFault(found)) throw new Fault('state/broken', `${basename(file)} is damaged: ${found.message}`)
  return found?.state ?? []
}
