// `inxt domain dns list|add|set|remove|export|history|undo`: the records of a domain, changed without a transaction.

import { Fault, withoutFault } from '../../../base/fault.ts'
import { type DnsChange, dnsChangesOf } from '../../../client/domains/domain-history.ts'
import { changeToUndo, removeRecords, setRecords, undoChange } from '../../../client/domains/edit-records.ts'
import { exportWarnings, sortedSets, zoneFileOf } from '../../../client/domains/export-zone.ts'
import { requireMailKept } from '../../../client/domains/guard-domain.ts'
import { teamOf } from '../../../client/domains/open-zone.ts'
import { readName } from '../../../registry-contract/io/read-name.ts'
import { isOfSameTeam } from '../../../registry-contract/names/domain-rights.ts'
import { nameOf } from '../../../registry-contract/names/rights.ts'
import { holderOf } from '../../../registry-contract/names/team.ts'
import { checkPattern, type Entry } from '../../../resolver/changes/change.ts'
import {
  choiceText,
  isMadeByEdges,
  type RecordSet,
  typedData,
  typedName,
  typedType,
} from '../../../resolver/changes/record-sets.ts'
import { showsClaimedSite } from '../../../resolver/changes/zone-records.ts'
import { printJson, printWarning } from '../../terminal.ts'
import { timeText } from '../zone/open-keyring.ts'
import { nameServersFor } from './admit-edges.ts'
import { recordsOf, zoneOpener } from './served-records.ts'
import { carryOut, type DnsOptions, openSession, printDifference, type Session } from './session.ts'

export interface RecordOptions extends DnsOptions {
  readonly ttl?: number
  readonly weight?: number
  readonly check?: string
  readonly backup: boolean
  readonly near?: string
  readonly insteadOf?: string
}

export type RecordWords = readonly [domain: string, name: string, type: string, data: readonly string[]]

const defaultTtlS = 300
/** Resolvers must notice a failover soon. */
const chosenTtlS = 30

export async function dnsAdd(words: RecordWords, options: RecordOptions): Promise<void> {
  await using session = await openSession(words[0], options)
  const { name, type, entries } = await typedSet(session, words, options)
  const begin = await zoneOpener(session)
  const { insteadOf } = options
  await carryOut(session, 'add', options, draft => {
    begin(draft)
    if (insteadOf !== undefined) removeRecords(draft, name, type, typedData(type, insteadOf, draft.log.apex))
    // Without --ttl, a record joins its set as it is.
    const ttlS = options.ttl ?? draft.entriesOf(name, type)[0]?.ttlS
    for (const entry of entries) draft.add(name, type, { ...entry, ttlS: ttlS ?? entry.ttlS })
  })
}

export async function dnsSet(words: RecordWords, options: RecordOptions): Promise<void> {
  await using session = await openSession(words[0], options)
  const set = await typedSet(session, words, options)
  const begin = await zoneOpener(session)
  await carryOut(session, 'set', options, draft => {
    begin(draft)
    setRecords(draft, set)
  })
}

export async function dnsRemove([domain, ...words]: RecordWords, options: DnsOptions): Promise<void> {
  await using session = await openSession(domain, options)
  const { apex } = session.zone.log
  const [name, type] = [typedName(words[0], apex), typedType(words[1])]
  const all =
    words[2].length === 0 ? [undefined] : dataWords(type, words[2]).map(text => typedData(type, text, apex))
  await zoneOpener(session)
  await carryOut(session, 'remove', options, draft => {
    for (const data of all) removeRecords(draft, name, type, data)
  })
}

/** Several addresses are several records. The data of every other type may have spaces. */
function dataWords(type: string, words: readonly string[]): readonly string[] {
  return type === 'A' || type === 'AAAA' ? words : [words.join(' ')]
}

async function typedSet(session: Session, words: RecordWords, options: RecordOptions): Promise<RecordSet> {
  const { apex } = session.zone.log
  const [name, type] = [typedName(words[1], apex), typedType(words[2])]
  const choice = choiceOf(session, options)
  const ttlS = options.ttl ?? (Object.keys(choice).length > 0 ? chosenTtlS : defaultTtlS)
  const texts = new Set(dataWords(type, words[3]).map(text => typedData(type, text, apex)))
  const entries = [...texts].map(data => ({ ttlS, data, ...choice }))
  if (type === 'SITE') await requireOwnSite(session, entries[0]!.data)
  return { name, type, entries }
}

function choiceOf({ network }: Session, options: RecordOptions): Omit<Entry, 'ttlS' | 'data'> {
  const { weight, check, backup, near } = options
  const [, tcp, http] = checkPattern.exec(check ?? '') ?? []
  const port = Number(tcp ?? http)
  if (check !== undefined && !(port >= 1 && port <= 65_535))
    throw new Fault('input/invalid', `--check ${check}: must be tcp:PORT or http:PORT/PATH`)
  if (weight !== undefined && weight > 9999) throw new Fault('input/invalid', '--weight must be at most 9999')
  if (near !== undefined && !network.edges.some(({ address }) => address === near))
    throw new Fault('input/invalid', `--near ${near}: no edge has this address`, {
      hint: '`inxt status` lists the edges.',
    })
  return {
    ...(weight !== undefined && { weight }),
    ...(check !== undefined && { check }),
    ...(backup && { isBackup: true }),
    ...(near !== undefined && { near }),
  }
}

/** Fault input/invalid for a site that edges would not show. */
export async function requireOwnSite(session: Session, label: string): Promise<void> {
  const chain = await session.chain()
  const { reader, addresses } = chain
  const { owner, expiresAt } = await readName(reader, addresses, label)
  const isRegistered = expiresAt > (await reader.now()) * 1000
  const { claim, label: shown } = await session.claim()
  const isOwn = owner === holderOf(claim) || label === shown
  if (isRegistered && (isOwn || isOfSameTeam(await teamOf(chain, claim.owner), owner, claim))) return
  throw new Fault(
    'input/invalid',
    `the site ${label} ${isRegistered ? `belongs to ${owner}` : 'is not registered'}`,
    {
      meaning: 'A domain shows the sites of the team or wallet that claimed it.',
      hint: `Publish the site first: inxt publish FOLDER ${label}`,
    },
  )
}

export async function dnsList(domain: string, name: string | undefined, options: DnsOptions): Promise<void> {
  await using session = await openSession(domain, options)
  const { zone, terminal } = session
  const { sets, file } = await recordsOf(session)
  const wanted = name === undefined ? undefined : typedName(name, zone.log.apex)
  const isOwn = (set: RecordSet): boolean => set.type !== 'SOA' && (!isMadeByEdges(set) || set.type === 'NS')
  const records = sortedSets(zone.log, sets.filter(isOwn))
    .filter(set => set.name === (wanted ?? set.name))
    .flatMap(({ name, type, entries }) => entries.map(entry => ({ name, type, ...entry })))
  if (options.json) return printJson({ domain: session.domain, records })
  const rows = records.map(record => [
    record.name,
    `${record.ttlS}`,
    record.type,
    `${record.data} ${choiceText(record)}`,
  ])
  if (rows.length > 0) terminal.table(['name', 'TTL', 'type', 'data'], rows)
  else terminal.line(`  ${session.domain} has no records of its own${wanted ? ` at ${wanted}` : ''}.`)
  const shown = file
    ? []
    : ['@', 'www'].filter(host => host === (wanted ?? host) && showsClaimedSite(zone.log, host))
  if (shown.length > 0)
    terminal.line(`\n  Without address records, the site of the claim is at ${shown.join(' and ')}.`)
  if (file) terminal.line(`\n  These records are those of the published zone file ${file.root}.`)
}

export async function dnsExport(domain: string, options: DnsOptions): Promise<void> {
  await using session = await openSession(domain, options)
  const { log } = session.zone
  const { sets, file } = await recordsOf(session)
  if (sets.length === 0)
    throw new Fault('content/missing', `no records of ${session.domain} can be read from the edges`)
  const own = sets.filter(set => !isMadeByEdges(set) || set.type === 'NS')
  const text = zoneFileOf(log, own, await nameServersFor(session))
  if (options.json) return printJson({ domain: session.domain, zoneFile: text })
  process.stdout.write(text, 'latin1')
  const shown = file ? [] : ['@', 'www'].filter(name => showsClaimedSite(log, name))
  for (const warning of exportWarnings(own, shown)) printWarning(warning)
}

export async function dnsHistory(domain: string, options: DnsOptions & { count: number }): Promise<void> {
  await using session = await openSession(domain, options)
  const { zone, terminal } = session
  const { owner } = zone.log.id
  // With a key file, the command also works without the chain.
  const team = await session
    .chain()
    .then(chain => teamOf(chain, owner))
    .catch(withoutFault)
  const roster = team?.rosterOf(owner)
  const describe = ({ id, at, by: account, keyName, note, difference }: DnsChange) => {
    const by = keyName === undefined ? (roster ? nameOf(roster, account) : 'owner') : `key ${keyName}`
    return { id, at, by, account, note, difference }
  }
  const changes = dnsChangesOf(zone.log, options.count).map(describe)
  if (options.json) return printJson({ domain: session.domain, changes })
  if (changes.length === 0) terminal.line(`  ${session.domain} has no changes.`)
  for (const { id, at, by, note, difference } of changes) {
    terminal.line(`\n  ${terminal.paint('bold', id.slice(0, 8))}  ${timeText(at / 1000)}  ${by}: ${note}`)
    printDifference(terminal, difference)
  }
}

export async function dnsUndo(
  domain: string,
  id: string | undefined,
  options: DnsOptions & { dropMx: boolean },
) {
  await using session = await openSession(domain, options)
  const change = changeToUndo(session.zone.log, id)
  await carryOut(session, `undo ${change.id.slice(0, 8)}`, options, draft => {
    undoChange(draft, change)
    if (!options.dropMx) requireMailKept(session.domain, draft.log.recordSets(), draft.recordSets())
  })
}
