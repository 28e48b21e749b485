// `inxt domain dns secondary|primary`: transfers between the edges and name servers of the owner.

import { Fault } from '../../../base/fault.ts'
import { parseListenAddress } from '../../../base/io/listen-address.ts'
import { runToEnd } from '../../../base/work-in-steps.ts'
import { askParent } from '../../../client/domains/ask-parent.ts'
import { changeZone } from '../../../client/domains/change-zone.ts'
import { type DomainSession, readKeyFile } from '../../../client/domains/domain-session.ts'
import { admissionHint } from '../../../client/domains/give-secrets.ts'
import { keyOctets, keysIn, requireStillValid } from '../../../client/domains/guard-domain.ts'
import { recordsOf, requireMailInZone, servedKeys } from '../../../client/domains/served-records.ts'
import type { Grant } from '../../../resolver/changes/change.ts'
import { keyAuthor } from '../../../resolver/changes/change-key.ts'
import type { ChangeLog } from '../../../resolver/changes/change-log.ts'
import { isMadeByEdges, type RecordSet, setsOfRecords } from '../../../resolver/changes/record-sets.ts'
import { requestTransfer } from '../../../resolver/transfer/io/request-transfer.ts'
import { printJson, resultTerminal } from '../../terminal.ts'
import { type DnsOptions, openSession, printResult } from './session.ts'

export async function secondaryAdd(domain: string, typed: string, options: DnsOptions & { keyName: string }) {
  const server = parseListenAddress('the secondary', typed, 53)
  await using session = await openSession(domain, options)
  const result = await changeZone(session, `add the secondary ${server.address}`, ({ log, extras }) => {
    const { id } = requireShared(
      log,
      log.keys.find(({ name }) => name === options.keyName),
      options.keyName,
    )
    const others = (log.settings.secondaries ?? []).filter(({ address }) => address !== server.address)
    extras.secondaries = [...others, { ...server, key: id }]
  })
  printResult(result, options)
}

export async function secondaryRemove(domain: string, typed: string, options: DnsOptions): Promise<void> {
  const { address } = parseListenAddress('the secondary', typed, 53)
  await using session = await openSession(domain, options)
  const result = await changeZone(session, `remove the secondary ${address}`, ({ log, extras }) => {
    const { secondaries = [] } = log.settings
    extras.secondaries = secondaries.filter(server => server.address !== address)
    if (extras.secondaries.length === secondaries.length)
      throw new Fault('input/invalid', `${address} is no secondary of ${session.domain}`)
  })
  printResult(result, options)
}

export async function transfersList(domain: string, options: DnsOptions): Promise<void> {
  await using session = await openSession(domain, options)
  const { keys, settings } = session.zone.log
  const roles = [
    ['primary', settings.primary] as const,
    ...(settings.secondaries ?? []).map(one => ['secondary', one] as const),
  ]
  const servers = roles.flatMap(([role, server]) =>
    server
      ? {
          role,
          address: server.address,
          port: server.port,
          key: keys.find(({ id }) => id === server.key)?.name ?? null,
        }
      : [],
  )
  if (options.json) return printJson({ domain: session.domain, servers })
  const rows = servers.map(({ role, address, port, key }) => [role, address, `${port}`, key ?? '(revoked)'])
  if (rows.length > 0) resultTerminal(options).table(['role', 'address', 'port', 'key'], rows)
  else resultTerminal(options).line(`  ${session.domain} has neither a primary nor secondaries.`)
}

function requireShared({ id }: ChangeLog, grant: Grant | undefined, name: string): Grant {
  if (grant === undefined)
    throw new Fault('input/invalid', `${name} is not a key of ${id.domain}`, {
      hint: `Make one with: inxt key dns add ${id.domain} NAME`,
    })
  if (grant.boxes.length > 0) return grant
  throw new Fault('input/invalid', `no edge knows the secret of the key ${grant.name}`, {
    hint: `Make another key. ${admissionHint}`,
  })
}

/** The first transfer is made here, so that it can be checked, and so that the edges never have an empty zone. */
export async function primarySet(
  domain: string,
  typed: string,
  options: DnsOptions & { tsigFile: string; dropMx: boolean },
) {
  const server = parseListenAddress('the primary', typed, 53)
  await using session = await openSession(domain, options)
  await session.author()
  const { zone } = session
  const { apex } = zone.log
  const { key } = await readKeyFile(options.tsigFile, session.domain)
  const { by } = keyAuthor(key.secret)
  const { names, types, name } = requireShared(
    zone.log,
    zone.log.keys.find(({ id }) => id === by),
    options.tsigFile,
  )
  if (!names.includes('*') || !types.includes('*'))
    throw new Fault('input/invalid', `the key ${name} may not change all records, as a transfer does`)
  const sets = setsOfRecords(await requestTransfer(server, { apex, key }), apex)
  const parent = await requireValidWith(session, sets)
  if (!options.dropMx) await requireMailInZone(session.domain, await recordsOf(session), parent, sets)
  const result = await changeZone(session, `follow the primary ${server.address}`, draft => {
    draft.extras.primary = { ...server, key: by }
    if (draft.log.settings.published) draft.extras.published = null
    runToEnd(draft.transfer(sets))
  })
  printResult(result, options)
}

export async function primaryRemove(domain: string, options: DnsOptions): Promise<void> {
  await using session = await openSession(domain, options)
  await session.author()
  if (!session.zone.log.settings.primary) throw new Fault('input/invalid', `${session.domain} has no primary`)
  await requireValidWith(session, [])
  const result = await changeZone(session, 'follow no primary', draft => {
    draft.extras.primary = null
    draft.replaceAll(draft.recordSets().filter(set => !isMadeByEdges(set)))
  })
  printResult(result, options)
}

/** A zone with `sets` is signed by the keys in them, or else by the edges if the owner has set that up. */
async function requireValidWith(session: DomainSession, sets: readonly RecordSet[]) {
  const { zone, domain } = session
  const { signing } = zone.log.settings
  const entryKeys = keysIn(sets) ?? keyOctets(signing?.keys ?? [])
  const parent = await askParent(zone.answering, zone.log.id)
  requireStillValid(domain, parent, { served: await servedKeys(session), entryKeys, zoneKeys: entryKeys })
  return parent
}
