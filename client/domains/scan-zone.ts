// Gets the records of a domain from its present name servers: by a transfer if they allow it, along the NSEC chain if
// there is one, and otherwise by asking for common names.

import { randomBytes } from 'node:crypto'
import { inTurn } from '../../base/concurrency/in-turn.ts'
import { mapConcurrently } from '../../base/concurrency/map-concurrently.ts'
import { Fault, isFault } from '../../base/fault.ts'
import type { ListenAddress } from '../../base/io/listen.ts'
import { queryDns } from '../../resolver/io/dns-client.ts'
import { requestTransfer } from '../../resolver/transfer/io/request-transfer.ts'
import type { TsigKey } from '../../resolver/transfer/tsig.ts'
import { rcodes, rcodeText, types } from '../../resolver/wire/codes.ts'
import { flagBits } from '../../resolver/wire/header.ts'
import { rcodeOf } from '../../resolver/wire/message.ts'
import { foldCase, isWithin, type Name, nameText, readName } from '../../resolver/wire/name.ts'
import { bitmapTypes } from '../../resolver/wire/nsec-bitmap.ts'
import { canonicalData, dataOctets } from '../../resolver/wire/rdata.ts'
import { Reader } from '../../resolver/wire/reader.ts'
import type { ResourceRecord } from '../../resolver/wire/record.ts'
import { absoluteName } from '../../resolver/wire/zone-file-words.ts'
import { serverOf } from '../../resolver/zone/check-hosts.ts'

export interface Scan {
  readonly records: readonly ResourceRecord[]
  /** False if the names were guessed. */
  readonly isComplete: boolean
}

export interface Answer {
  /** Records matching the question's name and type, or its CNAME. */
  readonly records: readonly ResourceRecord[]
  readonly isAbsent: boolean
  /** Delegation at or above the name. */
  readonly referral: readonly ResourceRecord[]
}

const commonNames = [
  'www api app admin assets beta blog cdn chat ci dev docs download files forum ftp git help img login m media',
  'news portal remote shop sso staging static status store support test vpn wiki ns1 ns2',
  'mail mail1 mail2 mx mx1 mx2 smtp imap pop pop3 webmail email autoconfig autodiscover bounce send mta-sts',
  'enterpriseenrollment enterpriseregistration lyncdiscover sip _dmarc _mta-sts _smtp._tls _inxt _acme-challenge',
  '_atproto _domainconnect default._bimi _autodiscover._tcp _caldavs._tcp _carddavs._tcp _imaps._tcp',
  '_submission._tcp _submissions._tcp _sip._tls _sip._tcp _sip._udp _sipfederationtls._tcp _matrix._tcp',
  '_xmpp-client._tcp _xmpp-server._tcp _minecraft._tcp',
].flatMap(line => line.split(' '))
const dkimSelectors =
  'default dkim mail google selector1 selector2 s1 s2 k1 k2 k3 fm1 fm2 fm3 protonmail protonmail2 protonmail3 sig1'
const commonTypes = (['A', 'AAAA', 'MX', 'TXT', 'SRV', 'CAA', 'HTTPS', 'TLSA', 'SSHFP'] as const).map(
  t => types[t],
)
const namesMax = 20_000
const aliasesMax = 4
/** Concurrent queries to the servers of one zone. */
export const queriesAtOnce = 8

/** Asks the first server that answers with authority. Fault net/unreachable. */
export async function askServers(
  servers: readonly ListenAddress[],
  name: Name,
  type: number,
): Promise<Answer> {
  return await inTurn(servers, server => askServer(server, name, type), {
    isPassedOver: error => isFault(error, 'net/unreachable'),
    nobody: new Fault('net/unreachable', 'no name server has an address'),
  })
}

async function askServer({ address, port }: ListenAddress, name: Name, type: number): Promise<Answer> {
  const message = await queryDns({ server: address, port, name: nameText(name), type, timeoutMs: 4000 })
  const rcode = rcodeOf(message)
  const isOwn = (one: ResourceRecord) => foldCase(one.name) === name && [type, types.CNAME].includes(one.type)
  const records = message.answers.filter(isOwn)
  if ((message.flags & flagBits.AA) !== 0 && (rcode === rcodes.NOERROR || rcode === rcodes.NXDOMAIN))
    return { records, isAbsent: rcode === rcodes.NXDOMAIN && records.length === 0, referral: [] }
  const cut = message.authorities.filter(one => one.type === types.NS && isWithin(name, foldCase(one.name)))
  const glue = message.additionals.filter(({ data }) => data.kind === 'address')
  if (rcode === rcodes.NOERROR && cut[0]?.name)
    return { records: [...cut, ...glue].filter(isOwn), isAbsent: false, referral: [...cut, ...glue] }
  throw new Fault('net/unreachable', `${address} answers ${rcodeText(rcode)} for ${nameText(name)}`, {
    meaning: 'The server does not serve this zone.',
  })
}

/**
 * `names` are asked for beside the common ones. With a key, only a transfer is tried. Faults: net/unreachable,
 * access/denied.
 */
export async function scanZone(
  all: readonly ListenAddress[],
  apex: Name,
  { key, names = [] }: { readonly key?: TsigKey | undefined; readonly names?: readonly string[] },
): Promise<Scan> {
  const servers = await answeringFirst(all, apex)
  try {
    return { records: await requestTransfer(servers[0]!, { apex, key }), isComplete: true }
  } catch (error) {
    if (!isFault(error) || key !== undefined) throw error
  }
  const chain = await walkChain(servers, apex)
  if (chain !== undefined) return { records: await recordsAt(servers, chain), isComplete: true }
  const guesses = [...commonNames, ...dkimSelectors.split(' ').map(word => `${word}._domainkey`), ...names]
  return { records: await guessRecords(servers, apex, guesses), isComplete: false }
}

/** A server that is down would otherwise delay every query. */
export async function answeringFirst(
  servers: readonly ListenAddress[],
  apex: Name,
): Promise<ListenAddress[]> {
  const first = await Promise.any(
    servers.map(server => askServers([server], apex, types.SOA).then(() => server)),
  ).catch(({ errors }: AggregateError) => {
    throw errors[0] ?? new Fault('net/unreachable', `no name server of ${nameText(apex)} is known`)
  })
  return [first, ...servers.filter(server => server !== first)]
}

/** Returns the types at each name, or undefined if the zone has no NSEC chain, synthesises it, or has a delegation. */
async function walkChain(
  servers: readonly ListenAddress[],
  apex: Name,
): Promise<Map<Name, number[]> | undefined> {
  const chain = new Map<Name, number[]>()
  for (let name = apex; chain.size < namesMax;) {
    const { records } = await askServers(servers, name, types.NSEC)
    const link = records.find(({ type }) => type === types.NSEC)
    if (link === undefined) return undefined
    const octets = dataOctets(link.data)
    const reader = new Reader(octets)
    const next = foldCase(readName(reader))
    chain.set(name, bitmapTypes(octets.subarray(reader.at)))
    if (next === apex) return chain
    if (!isWithin(next, apex) || chain.has(next) || next.includes('\0')) return undefined
    name = next
  }
  return undefined
}

async function recordsAt(servers: readonly ListenAddress[], chain: ReadonlyMap<Name, number[]>) {
  const questions = [...chain].flatMap(([name, present]) =>
    present.filter(type => type !== types.RRSIG && type !== types.NSEC).map(type => ({ name, type })),
  )
  const answers = await mapConcurrently(questions, queriesAtOnce, ({ name, type }) =>
    askServers(servers, name, type),
  )
  return answers.flatMap(({ records }) => records)
}

async function guessRecords(servers: readonly ListenAddress[], apex: Name, guesses: readonly string[]) {
  const at = async (name: Name, wanted = commonTypes as number[]): Promise<readonly ResourceRecord[]> => {
    const found: ResourceRecord[] = []
    for (const type of wanted) {
      const { records, isAbsent, referral } = await askServers(servers, name, type)
      if (referral.length > 0) {
        const { records: ds } = await askServers(servers, foldCase(referral[0]!.name), types.DS)
        return [...referral, ...ds]
      }
      if (isAbsent || records.some(record => record.type === types.CNAME)) return records
      found.push(...records)
    }
    return found
  }
  const textOf = (records: readonly ResourceRecord[]): string =>
    records
      .map(({ type, data }) => `${type} ${Buffer.from(canonicalData(data, type)).toString('hex')}`)
      .sort()
      .join()
  const wildcard = await at(absoluteName(randomBytes(8).toString('hex'), apex))
  const top = await at(apex, [types.SOA, types.NS, ...commonTypes])
  const found = await mapConcurrently(new Set(guesses), queriesAtOnce, guess => at(absoluteName(guess, apex)))
  const own = found.filter(records => textOf(records) !== textOf(wildcard)).flat()
  const records = [...top, ...own, ...wildcard.map(record => ({ ...record, name: absoluteName('*', apex) }))]
  // Mail servers and the targets of aliases are looked up whatever they are called.
  const asked = new Set(records.map(({ name }) => foldCase(name)))
  for (let left = aliasesMax; left > 0; left--) {
    const named = records.flatMap(one =>
      one.data.kind === 'host' ? foldCase(one.data.host) : (serverOf(one) ?? []),
    )
    const hosts = [...new Set(named).difference(asked)].filter(host => isWithin(host, apex))
    for (const host of hosts) asked.add(host)
    records.push(...(await mapConcurrently(hosts, queriesAtOnce, host => at(host))).flat())
  }
  return records
}
