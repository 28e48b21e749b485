// `inxt key dns add|list|revoke|adopt`: keys that change some records of a domain, for `--key` and for RFC 2136.

import { randomBytes } from 'node:crypto'
import { rm } from 'node:fs/promises'
import { Fault, withoutFault } from '../../../base/fault.ts'
import { unwritten, writeNewSecret } from '../../../base/io/file.ts'
import { admissionOf, admit } from '../../../client/domains/admit-edges.ts'
import { changeZone } from '../../../client/domains/change-zone.ts'
import { adoptKey, dnsKeysOf, keyNamed, revokeKey, serversWith } from '../../../client/domains/domain-keys.ts'
import { type DomainSession, keyFileText } from '../../../client/domains/domain-session.ts'
import { recipientsOf, sealSecret } from '../../../client/domains/give-secrets.ts'
import { teamOf } from '../../../client/domains/open-zone.ts'
import { zoneOpener } from '../../../client/domains/served-records.ts'
import { nameOf } from '../../../registry-contract/names/rights.ts'
import type { Grant } from '../../../resolver/changes/change.ts'
import { keyAlgorithm, keyAuthor, tsigKeyOf } from '../../../resolver/changes/change-key.ts'
import type { ChangeLog } from '../../../resolver/changes/change-log.ts'
import { typedName, typedType } from '../../../resolver/changes/record-sets.ts'
import { printJson, printWarning, resultTerminal } from '../../terminal.ts'
import { type DnsOptions, openSession, printResult } from './session.ts'

interface KeyOptions extends DnsOptions {
  readonly name: readonly string[]
  readonly type: readonly string[]
  readonly readOnly: boolean
  readonly local: boolean
  readonly edges?: string
  readonly out?: string
}

const secretBytes = 32

export async function keyAdd(domain: string, name: string, options: KeyOptions): Promise<void> {
  if (!/^[a-z0-9][a-z0-9-]{0,62}$/.test(name))
    throw new Fault('input/invalid', `the name of a key has a-z, 0-9 and "-", unlike ${JSON.stringify(name)}`)
  await using session = await openSession(domain, options)
  const { zone } = session
  const terminal = resultTerminal(options)
  await session.author()
  const scope = scopeOf(zone.log, options)
  requireNew(zone.log, name)
  const edges = options.local ? undefined : await admissionOf(session, options.edges, printWarning)
  const recipients =
    edges === undefined ? [] : await recipientsOf(await session.chain(), session.domain, edges)
  const begin = await zoneOpener(session)
  const secret = randomBytes(secretBytes)
  tsigKeyOf({ name }, session.domain, secret)
  const grant = { ...sealSecret(zone.log.id, keyAuthor(secret).by, secret, recipients), name, ...scope }
  const file = options.out ?? `${name}.${session.domain}.key`
  await writeNewSecret(file, keyFileText(zone.log.id, name, secret)).catch(cause => {
    throw unwritten(file, cause)
  })
  const result = await changeZone(session, `add the key ${name}`, draft => {
    requireNew(draft.log, name)
    begin(draft)
    admit(draft, edges)
    draft.extras.grant = grant
  }).catch(async error => {
    // After a timeout the edge may have stored the key, which is useless without its file.
    if (error.code !== 'net/unreachable') await rm(file, { force: true })
    throw error
  })
  const tsig = { name: `${name}.${session.domain}`, algorithm: keyAlgorithm }
  printResult(result, options, { ...keyJson(grant), file, tsig })
  terminal.line(`\n  ${file} holds the key. It may change ${scopeText(grant)}.`)
  terminal.line(`  Commands take it as --key ${file}, and need no wallet then.`)
  const server =
    recipients.length > 0 ? 'any name server of the domain' : `\`inxt domain dns bridge ${session.domain}\``
  terminal.line(`  Tools for RFC 2136 use ${server}, with the TSIG key ${tsig.name} and ${keyAlgorithm}.`)
  if (recipients.length > 0)
    terminal.line('  The admitted edges know its secret, so they can make these changes too.')
}

function requireNew({ keys, id }: ChangeLog, name: string): void {
  if (keys.some(key => key.name === name))
    throw new Fault('input/invalid', `${id.domain} has a key ${name} already`, {
      hint: 'Choose another name, or revoke it.',
    })
}

function scopeOf({ apex }: ChangeLog, { name, type, readOnly }: KeyOptions): Pick<Grant, 'names' | 'types'> {
  if (readOnly && name.length + type.length > 0)
    throw new Fault('input/invalid', '--read-only allows no change, so it takes neither --name nor --type')
  const listed = (texts: readonly string[], read: (text: string) => string): string[] =>
    texts.length === 0
      ? ['*']
      : texts.flatMap(text => text.split(',')).map(text => (text === '*' ? text : read(text)))
  return readOnly
    ? { names: [], types: [] }
    : { names: listed(name, text => typedName(text, apex)), types: listed(type, typedType) }
}

function scopeText({ names, types }: Grant): string {
  if (names.length === 0) return 'nothing'
  const kinds = types.includes('*') ? 'all records' : `${types.join(', ')} records`
  return `${kinds} of ${names.includes('*') ? 'all names' : names.join(', ')}`
}

function keyJson({ name, names, types, boxes }: Grant) {
  return { name, names, types, isKnownToEdges: boxes.length > 0 }
}

export async function keyList(domain: string, options: DnsOptions): Promise<void> {
  await using session = await openSession(domain, options)
  const { keys } = session.zone.log
  // With a key file, the command also works without the chain.
  const makers = await makersOf(session).catch(withoutFault)
  if (options.json)
    return printJson({
      domain: session.domain,
      keys: keys.map((key, i) => ({ ...keyJson(key), ...makers?.[i] })),
    })
  const rows = keys.map((key, i) => {
    const { madeBy = '', isValid = true } = makers?.[i] ?? {}
    const way = key.boxes.length > 0 ? 'at the edges' : 'through a bridge'
    return [key.name, isValid ? scopeText(key) : 'nothing: its maker has no right to the domain', way, madeBy]
  })
  if (rows.length > 0) resultTerminal(options).table(['key', 'may change', 'RFC 2136', 'made by'], rows)
  else
    resultTerminal(options).line(
      `  ${session.domain} has no keys. Make one: inxt key dns add ${session.domain} NAME`,
    )
}

/** Returns one entry for each key of the log. */
async function makersOf(session: DomainSession): Promise<{ madeBy: string; isValid: boolean }[]> {
  const claimed = await session.claim()
  const team = await teamOf(await session.chain(), claimed.claim.owner)
  const roster = team.rosterOf(claimed.claim.owner) ?? team.people
  const keys = dnsKeysOf(session.zone.log, team, claimed, Date.now())
  return keys.map(({ maker, isValid }) => ({ madeBy: nameOf(roster, maker), isValid }))
}

export async function keyRevoke(domain: string, name: string, options: DnsOptions): Promise<void> {
  await using session = await openSession(domain, options)
  const { log } = session.zone
  const { id } = keyNamed(log, name)
  const result = await changeZone(session, `revoke the key ${name}`, draft => revokeKey(draft, name))
  const servers = serversWith(log, id).join(', ')
  if (servers !== '')
    resultTerminal(options).line(`  Transfers with ${servers} use this key, and stop until they get another.`)
  printResult(result, options)
}

export async function keyAdopt(domain: string, name: string, options: DnsOptions): Promise<void> {
  await using session = await openSession(domain, options)
  const { address } = await session.wallet()
  const result = await changeZone(session, `adopt the key ${name}`, draft => adoptKey(draft, name, address))
  printResult(result, options)
  resultTerminal(options).line(
    '  The key is valid while you may change the domain. Its maker may still know the secret.',
  )
}
