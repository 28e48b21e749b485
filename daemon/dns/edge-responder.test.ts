import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import { type Withdrawal, Withdrawals } from '../../overlay/health/withdrawals.ts'
import { testClient } from '../../resolver/authoritative/testing-counted-zones.ts'
import { parseEdgePolicy } from '../../resolver/selection/edge-policy.ts'
import { PrefixMap } from '../../resolver/selection/prefix-map.ts'
import { types } from '../../resolver/wire/codes.ts'
import { decodeMessage, encodeMessage } from '../../resolver/wire/message.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { dataText } from '../../resolver/wire/presentation.ts'
import type { EdgeContext } from '../../services/edge-context.ts'
import type { LiveEdge } from '../../services/live-edges.ts'
import { standingsOf } from '../../services/reputation/edge-scores.ts'
import { createEdgeChooser } from '../../services/selection/choose-edges.ts'
import { NamedEdges } from '../../services/selection/named-edges.ts'
import { policyFilter } from '../../services/selection/policy-filter.ts'
import { createEdgeResponder } from './edge-responder.ts'
import { createProtection } from './responder-options.ts'

const settings = { ...settingsFrom([]), 'edge.suffix': 'inxt', 'dns.addressesMax': 1 }
const healthy = {
  hasWrongClock: false,
  hasFullDisk: false,
  deniedRoots: [],
  deniedSites: [],
  incompleteSites: [],
}
const countries = new Map(Object.entries({ 1: 'DE', 2: 'US', 3: 'DE' }))

interface Situation {
  readonly count?: number
  readonly second?: Partial<LiveEdge>
  readonly withdrawn?: Partial<Withdrawal>
  readonly policy?: string
}

/** Edge n has the address 192.0.2.n, and is 100 ms farther than the one before. Only the second one varies. */
async function open({ count = 3, second, withdrawn, policy }: Situation) {
  const edges = Array.from({ length: count }, (_, i) => {
    const edge = { peer: `${i + 1}`, peerKey: `0x${`${i + 1}`.repeat(64)}`, address: `192.0.2.${i + 1}` }
    return { ...edge, ipv6: '', httpsPort: 443, ...(i === 1 && second) } as LiveEdge
  })
  const all = () => edges
  const withdrawals = new Withdrawals()
  withdrawals.set('2', { ...healthy, ...withdrawn })
  const meter = createMeter()
  const [map, survey, standings] = [new PrefixMap<never>(), new Map(), standingsOf([], new Map(), () => 1)]
  const rules = policy === undefined ? undefined : parseEdgePolicy(policy)
  const context = { settings, meter, log: createLog({ name: 'test', level: 'silent' }), onReload() {} }
  const sources = {
    names: { site: () => ({ contentCid: 'bafy', sequence: 1 }), serial: () => 1 },
    zones: () => [],
    network: { liveEdges: all, readyEdges: all, withdrawals },
    clients: createEdgeChooser({
      ...{ settings, meter, serving: all, now: () => 0, map: () => map, survey: () => survey },
      database: () => undefined,
      rttMs: peer => 100 * Number(peer),
      coordinateOf: () => undefined,
    }),
    named: new NamedEdges({
      ...{ liveEdges: all, members: all, registered: all, withdrawals },
      preferred: () => [],
      standings: () => standings,
      policyOf: () => rules,
      admission: policyFilter(() => countries),
    }),
  }
  const { respond } = await createEdgeResponder(
    context as unknown as EdgeContext,
    sources,
    createProtection(settings),
  )
  return (name: string, type: number): string[] => {
    const questions = [{ name: parseName(name), type, class: 1 }]
    const query = encodeMessage({ id: 1, flags: 0, questions, answers: [], authorities: [], additionals: [] })
    return decodeMessage(respond(query, testClient, 'tcp')!).answers.map(({ data }) => dataText(data, type))
  }
}

const rows: [what: string, Situation, next: string | undefined][] = [
  ['the next nearest edge', {}, '192.0.2.2'],
  ['no edge if there is no other', { count: 1 }, undefined],
  ['no silent edge', { second: { isSilent: true } }, '192.0.2.3'],
  ['no edge that has failed recently', { withdrawn: { returnShare: 0 } }, '192.0.2.3'],
  ['no edge that denies the site', { withdrawn: { deniedSites: ['shop'] } }, '192.0.2.3'],
  ['no incomplete edge', { count: 2, withdrawn: { incompleteSites: ['shop'] } }, undefined],
  ['only an edge that the owner admits', { policy: 'allow DE' }, '192.0.2.3'],
]
for (const [what, situation, next] of rows)
  test(`the HTTPS record of priority 2 names ${what}`, async () => {
    const ask = await open(situation)
    const [first, ...others] = ask('shop.inxt', types.HTTPS)
    assert.match(first!, /^1 \. .* ipv4hint=192\.0\.2\.1$/)
    const targets = others.map(text => {
      const [, target, hint] = /^2 (\S+) alpn=.* ipv4hint=(\S+)$/.exec(text)!
      return [hint, ...ask(target!, types.A)]
    })
    assert.deepEqual(targets, next === undefined ? [] : [[next, next]])
  })
