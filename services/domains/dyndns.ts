// Address updates by the dyndns2 protocol (Dyn's Remote Access API), which routers and ddclient speak.
//
// The password is the secret of a TSIG key, and that key signs the change. Clients search the response for its codes,
// so the reason of a refusal goes to the log.

import { hash } from 'node:crypto'
import { Fault, isFault } from '../../base/fault.ts'
import { addressText, parseIpv4, parseIpv6 } from '../../base/ip-address.ts'
import type { Routes, TextAnswer } from '../../edge/dependencies.ts'
import { fieldValue } from '../../edge/semantics/message.ts'
import { serve } from '../../edge/serve-route.ts'
import { keyAuthor } from '../../resolver/changes/change-key.ts'
import type { ChangeLog } from '../../resolver/changes/change-log.ts'
import type { Draft } from '../../resolver/changes/draft.ts'
import { relativeName } from '../../resolver/changes/record-sets.ts'
import { foldCase, type Name, parseName } from '../../resolver/wire/name.ts'
import type { BaseHost } from '../host.ts'
import { domainApi } from './api/domains.ts'
import type { UpdateKey } from './zone-secrets.ts'

export interface DyndnsOptions {
  readonly host: Pick<BaseHost, 'log' | 'meter' | 'settings'>
  /** Whether the edge has the changes that other edges stored while it was down. */
  hasCaughtUp(): boolean
  zoneOf(name: Name): ChangeLog | undefined
  keysOf(zone: ChangeLog): readonly UpdateKey[]
  update(zone: ChangeLog, key: UpdateKey, edit: (draft: Draft) => void): Promise<void>
}

/** New addresses by record type. */
type Addresses = ReadonlyMap<string, string>

/** The protocol's limit. */
const hostsMax = 20
const newTtlS = 60
const hostPattern = /^(?=.{1,253}$)(\*\.)?([\w-]{1,63}\.)+[\w-]{1,63}\.?$/
/** Some routers send their password only after this challenge. */
const badAuth: TextAnswer = {
  status: 401,
  text: 'badauth\n',
  fields: [['WWW-Authenticate', 'Basic realm="dyndns"']],
}

/** ddclient 3.10 reports nothing at all for a status of 400 or 403. */
const badAgent = (why: string): TextAnswer => ({ status: 200, text: `badagent ${why}\n` })

export function dyndnsRoute(options: DyndnsOptions): Routes {
  const { settings } = options.host
  return serve(domainApi.dyndns, async ({ query, fields, client, secure }) => {
    if (!secure && settings['http.tlsPort'] !== 0 && settings['certificates.authority'] !== 'none')
      return badAgent('use HTTPS')
    // A browser that remembers the password would add it to the requests of any page.
    if ((fieldValue(fields, 'sec-fetch-site') ?? 'none') !== 'none')
      return badAgent('pages cannot send updates')
    const [, sent] = /^basic +(\S+)$/i.exec(fieldValue(fields, 'authorization') ?? '') ?? []
    if (sent === undefined) return badAuth
    const password = Buffer.from(sent, 'base64').toString().split(':')[1] ?? ''
    if (query.offline?.toUpperCase() === 'YES') return badAgent('offline is not supported')
    const given = [...query.myip, ...query.myipv6].join().match(/[^\s,]+/g)
    const addresses = readAddresses(given ?? [client])
    if (addresses === undefined) return badAgent('myip takes one IPv4 and one IPv6 address')
    const hosts = query.hostname.join().split(',')
    if (hosts.length > hostsMax) return { status: 200, text: 'numhost\n' }
    const codes: string[] = []
    for (const host of hosts) codes.push(await updateHost(options, host.trim(), password, addresses))
    return codes.every(code => code === 'badauth') ? badAuth : { status: 200, text: `${codes.join('\n')}\n` }
  })
}

function readAddresses(texts: readonly string[]): Addresses | undefined {
  const addresses = new Map<string, string>()
  for (const text of new Set(texts)) {
    const bytes = parseIpv4(text.replace(/^::ffff:/i, '')) ?? parseIpv6(text)
    if (bytes === undefined) return undefined
    // Routers send zeros for a family in which they have no address.
    if (bytes.every(byte => byte === 0)) continue
    const type = bytes.length === 4 ? 'A' : 'AAAA'
    if (addresses.has(type)) return undefined
    addresses.set(type, addressText(bytes))
  }
  return addresses.size > 0 ? addresses : undefined
}

/** Returns the host's line of the response. Clients try again after `911`, and stop after other errors. */
async function updateHost(
  options: DyndnsOptions,
  host: string,
  password: string,
  addresses: Addresses,
): Promise<string> {
  if (!hostPattern.test(host)) return 'notfqdn'
  if (!options.hasCaughtUp()) return '911'
  const { log, meter } = options.host
  try {
    const name = foldCase(parseName(host))
    const zone = options.zoneOf(name)
    if (zone === undefined) return 'nohost'
    // The time that a comparison of hashes takes reveals nothing about the secret.
    const digest = hash('sha256', Buffer.from(password, 'base64'))
    const key = options.keysOf(zone).find(({ secret }) => hash('sha256', secret) === digest)
    if (key === undefined) return 'badauth'
    meter.count('dns.updates')
    let code = ''
    await options.update(zone, key, draft => {
      for (const [type, data] of addresses) setAddress(draft, key, relativeName(name, zone.apex), type, data)
      code = draft.writes().length > 0 ? 'good' : 'nochg'
    })
    return `${code} ${[...addresses.values()].join()}`
  } catch (error) {
    if (!isFault(error)) throw error
    log.info({ host, what: error.message }, 'a dynamic update was refused')
    if (error.code === 'name/invalid') return 'notfqdn'
    return error.code === 'access/denied' || error.code === 'input/invalid' ? 'nohost' : '911'
  }
}

/** Keeps the TTL, the health check and the backups of the host. */
function setAddress(draft: Draft, key: UpdateKey, name: string, type: string, data: string): void {
  // A key with the wrong scope must fail when it is set up, and not only when the address first changes.
  const { by, certificate } = keyAuthor(key.secret, key.certificate)
  const refusal = draft.log.refusalOf({
    by,
    certificate,
    id: '',
    writes: [{ name, type, after: [], seen: [] }],
  })
  if (refusal !== undefined) throw new Fault('access/denied', refusal)
  if (draft.entriesOf(name, 'ALIAS').length > 0)
    throw new Fault('input/invalid', `${name} has its addresses from an ALIAS`)
  const before = draft.entriesOf(name, type)
  const entry = { ttlS: before[0]?.ttlS ?? newTtlS, ...before.find(({ isBackup }) => !isBackup), data }
  draft.replace({ name, type, entries: [entry, ...before.filter(one => one.isBackup && one.data !== data)] })
}
