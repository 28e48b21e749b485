import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseName } from '../../resolver/wire/name.ts'
import type { EdgeReport } from '../edges/status.ts'
import type { Network } from '../network/network-profile.ts'
import { checkNewNetwork, checkOpenNetwork, warnIfUndelegated } from './delegation-warning.ts'

const network = { suffix: 'cdn.example', rpc: 'edge://' } as Network
const undelegated = [{ kind: 'delegation', isFailing: true }]
const report = (ageS: number, problems: object[] = []) =>
  ({ edge: {}, status: { startedAt: Date.now() - ageS * 1000, problems } }) as unknown as EdgeReport

test('a publisher is warned if the edges report that the suffix is not delegated', () => {
  const warningOf = (problems?: object[]): string => {
    const warnings: string[] = []
    warnIfUndelegated([report(600, problems)], { network, onWarning: text => warnings.push(text) })
    return warnings.join()
  }
  assert.match(warningOf(undelegated), /cdn\.example was not delegated/)
  assert.equal(warningOf([{ kind: 'delegation', isFailing: false }]), '')
  assert.equal(warningOf([{ kind: 'disk', isFailing: true }]), '')
  assert.equal(warningOf(), '')
})

test('the suffix is looked up only while no edge can have checked it', async () => {
  const check = async (reports: EdgeReport[], isUndelegated = true) => {
    const counts = { lookUps: 0, warnings: 0 }
    await checkNewNetwork(reports, { network, onWarning: () => counts.warnings++ }, async () => {
      counts.lookUps++
      return isUndelegated
    })
    return counts
  }
  const silent = { edge: {} } as EdgeReport
  assert.deepEqual(await check([silent, report(0)]), { lookUps: 1, warnings: 1 })
  assert.deepEqual(await check([report(0)], false), { lookUps: 1, warnings: 0 })
  assert.deepEqual(await check([report(0), report(600)]), { lookUps: 0, warnings: 0 })
  assert.deepEqual(await check([report(0, undelegated)]), { lookUps: 0, warnings: 0 })
})

test('a suffix that cannot be delegated gets no warning', async () => {
  const rows = [
    ['inxt', 53],
    ['cdn.internal', 53],
    ['cdn.example', 5300],
  ] as const
  for (const [suffix, dnsPort] of rows) {
    const local = { suffix, edges: [{ dnsPort }] } as unknown as Network
    await checkNewNetwork([report(0)], { network: local, onWarning: assert.fail })
  }
})

test('a publisher on an open network is warned while fewer than two name servers work', async () => {
  const serving = ['192.0.2.1', '192.0.2.2', '192.0.2.3']
  const warningOf = async (
    delegated: number[] | undefined,
    reporting = 0,
    suffix = 'cdn.example',
    dnsPort = 53,
    liar = '',
  ) => {
    const reports = serving.map((address, i) => ({
      edge: { address, dnsPort },
      status: { address, serving, problems: i < reporting ? undelegated : [] },
    })) as unknown as EdgeReport[]
    const hosts = delegated?.map(n => ({
      name: parseName(`e-${n}.ns.${suffix}`),
      addresses: [`192.0.2.${n}`],
    }))
    const parent = hosts && ({ kind: 'delegated', hosts, ttlS: 0, ds: [] } as const)
    const edges = reports.map(({ edge }) => edge)
    const warnings: string[] = []
    const request = {
      network: { ...network, suffix, edges },
      onWarning: (text: string) => warnings.push(text),
    }
    await checkOpenNetwork(reports, request, async ({ address }) =>
      address === liar ? { kind: 'delegated', hosts: [], ttlS: 0, ds: [] } : parent,
    )
    return warnings.join('\n')
  }
  assert.match(await warningOf([8, 9]), /lists no name server that works\. Visitors cannot find/)
  assert.match(await warningOf([1, 9]), /lists only one name server that works/)
  assert.match(await warningOf([1, 2], 2), /lists no name server/)
  assert.equal(await warningOf([1, 2, 9], 1), '')
  assert.equal(await warningOf([1, 2], 0, 'cdn.example', 53, serving[0]), '')
  assert.equal(await warningOf(undefined), '')
  assert.equal(await warningOf([9], 0, 'inxt'), '')
  assert.equal(await warningOf([9], 0, 'cdn.example', 5300), '')
})
