import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { EdgeReport } from '../edges/status.ts'
import type { Network } from '../network/network-profile.ts'
import { checkNewNetwork, warnIfUndelegated } from './delegation-warning.ts'

const network = { suffix: 'cdn.example' } as Network
const undelegated = [{ kind: 'delegation', isFailing: true }]
const report = (ageS: number, problems?: object[]) =>
  ({ edge: {}, status: { startedAt: Date.now() - ageS * 1000, problems } }) as EdgeReport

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
