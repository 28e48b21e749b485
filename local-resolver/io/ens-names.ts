// Names below .eth at the local resolver: DNS answers with the address of its gateway, and the sites behind them.
//
// The gateway is loaded when the first such name is asked for.

import { isIPv6 } from 'node:net'
import { join } from 'node:path'
import { utf8 } from '../../base/bytes.ts'
import { openOnce } from '../../base/concurrency/open-once.ts'
import { within } from '../../base/concurrency/within.ts'
import { Fault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { parseIpv4, parseIpv6 } from '../../base/ip-address.ts'
import { DenyList } from '../../content/deny/deny-list.ts'
import { ipnsKeyOf } from '../../content/ipfs/content-path.ts'
import { faultPage } from '../../edge/pipeline/handle-faults.ts'
import { rcodes, types } from '../../resolver/wire/codes.ts'
import { reasons } from '../../resolver/wire/extended-dns-error.ts'
import { isWithin, labelsOf, type Name, parseName } from '../../resolver/wire/name.ts'
import type { RecordData } from '../../resolver/wire/rdata.ts'
import type { EdgeContext } from '../../services/edge-context.ts'
import type { Gateway } from '../../services/gateway/gateway.ts'
import type { NameAnswer } from '../../services/gateway/gateway-names.ts'
import type { Recursor, Resolution } from '../recursive/recursor.ts'
import { localResolution } from '../recursive/responder.ts'
import type { GatewaySites } from './local-gateway.ts'
import { reachesGateway } from './other-devices.ts'

type Context = Omit<EdgeContext, 'onReload'>

const eth = parseName('eth')
const ttlS = 5
/** Programs give up on a resolver after 5 s, and a browser waits much longer for the gateway. */
const answerMs = 3000
const noRules = new DenyList()

export class EnsNames {
  readonly sites: GatewaySites
  readonly #context: Context
  readonly #address: string
  readonly #recursor: Pick<Recursor, 'resolve'>

  /** The gateway listens at `address`. */
  constructor(context: Context, address: string, recursor: Pick<Recursor, 'resolve'>) {
    this.#context = context
    this.#address = address
    this.#recursor = recursor
    this.sites = {
      suffix: 'eth',
      handler: request =>
        this.open().then(
          gateway => gateway.handler(request),
          error => faultPage(faultIn(error)),
        ),
      // A name without a site gets a page that says so.
      serves: () => true,
      authorityFolder: join(context.folder, 'authority-eth'),
    }
  }

  /** Faults: config/invalid, config/unreadable. */
  readonly open = openOnce(async (): Promise<Gateway> => {
    const sources = {
      domain: undefined,
      denyList: () => noRules,
      lookUpTxt: (name: string) => this.#textsOf(name),
    }
    const { Gateway } = await import('../../services/gateway/gateway.ts')
    return Gateway.open(this.#context, sources)
  }, realClock.now)

  /** `name` is in lower case. Returns undefined for a name outside .eth. */
  answer(name: Name, type: number, client: string): Promise<Resolution> | undefined {
    return name !== eth && isWithin(name, eth) ? this.#answer(name, type, client) : undefined
  }

  async #answer(name: Name, type: number, client: string): Promise<Resolution> {
    const labels = labelsOf(name)
    const isDnslink = labels[0] === '_dnslink'
    if (!isDnslink && !reachesGateway(client, this.#address)) {
      const text = 'this device cannot reach the gateway: give --gateway an address of its network'
      return localResolution(rcodes.NOERROR, [], {
        ttlS,
        source: 'ENS',
        reason: { code: reasons.prohibited, text },
      })
    }
    // Some programs send UTF-8 instead of Punycode.
    const text = Buffer.from(labels.slice(Number(isDnslink)).join('.'), 'latin1').toString()
    const found = await this.#find(text)
    const { site, fault, isAbsent, record = site?.record } = found ?? {}
    const steps = site?.steps.slice(1) ?? []
    const isByDns = steps.some(step => step.kind === 'ipns' && ipnsKeyOf(step.name) === undefined)
    const links = steps.map(step => (step.kind === 'ipns' ? `/ipns/${step.name}` : `/ipfs/${step.cid}`))
    const facts = {
      ttlS: found === undefined || (fault !== undefined && !isAbsent) ? 0 : ttlS,
      source: [
        `ENS: ${record?.source ?? (found ? 'no record' : 'the look-up is still running')}`,
        ...links,
      ].join(' → '),
      isProved: record?.isProved === true && !isByDns,
      ...(fault && {
        reason: { code: isAbsent ? reasons.notSupported : reasons.noReachableAuthority, text: fault.message },
      }),
    }
    if (isAbsent) return localResolution(rcodes.NXDOMAIN, [], facts)
    if (isDnslink && site === undefined) return localResolution(rcodes.SERVFAIL, [], facts)
    // After a failure the name leads to the gateway too, because its page can say more than a DNS error.
    const data = isDnslink ? dnslinkData(type, site!.root) : this.#addressData(type)
    const answers = data.length === 0 ? [] : [{ name, type, ttlS: facts.ttlS, data, signatures: [] }]
    return {
      ...localResolution(rcodes.NOERROR, answers, facts),
      isStale: site !== undefined && fault !== undefined,
    }
  }

  /** Returns undefined if the look-up takes too long. */
  #find(name: string): Promise<NameAnswer | undefined> {
    const found = this.open().then(
      gateway => gateway.names.find(name),
      error => ({ site: undefined, fault: faultIn(error), expiresAt: realClock.now() }),
    )
    return within(realClock, answerMs, found)
  }

  #addressData(type: number): RecordData[] {
    const bytes = parseIpv4(this.#address) ?? parseIpv6(this.#address)!
    return type === (isIPv6(this.#address) ? types.AAAA : types.A) ? [{ kind: 'address', bytes }] : []
  }

  /** DNSLink records are validated like all others. */
  async #textsOf(name: string): Promise<string[]> {
    const { rcode, answers, reason } = await this.#recursor.resolve(parseName(name), types.TXT)
    if (rcode !== rcodes.NOERROR && rcode !== rcodes.NXDOMAIN)
      throw new Fault('net/unreachable', `The look-up of ${name} failed: ${reason?.text || 'no answer'}`)
    const all = answers.flatMap(set => set.data)
    return all.flatMap(data => (data.kind === 'text' ? Buffer.concat(data.strings).toString() : []))
  }
}

/** IPFS nodes look up ENS names by this record. */
function dnslinkData(type: number, root: string): RecordData[] {
  return type === types.TXT ? [{ kind: 'text', strings: [utf8(`dnslink=/ipfs/${root}`)] }] : []
}

function faultIn(error: unknown): Fault {
  if (error instanceof Fault) return error
  throw error
}
