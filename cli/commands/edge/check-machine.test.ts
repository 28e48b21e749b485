import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { Fault } from '../../../base/fault.ts'
import { lockFolder } from '../../../base/io/folder-lock.ts'
import { silentLog } from '../../../base/io/log.ts'
import { checkChanges, checkEdges } from '../../../client/checks/edges.ts'
import { verdictOf } from '../../../client/checks/verdict.ts'
import type { EdgeReport } from '../../../client/edges/status.ts'
import { settingsFrom } from '../../../config/merge-settings.ts'
import { checkHosting } from '../../../features/containers/commands/server/check-hosting.ts'
import { podmanProblem } from '../../../features/containers/service/privileged/container-podman.ts'
import { Problems } from '../../../services/health/problems.ts'
import { endpointProblem } from '../../../services/names/standing-text.ts'
import { type CheckedEdge, checkStake, MachineCheck } from './check-machine.ts'

test('the clock of an only server gets a tick only if a chain of others was compared', async () => {
  const check = (chain: object) =>
    new MachineCheck({ chain, others: [] } as unknown as CheckedEdge).checkClock()
  const openChain = (aheadS: number) => ({
    addresses: {},
    endpoints: [],
    reader: { now: async () => Date.now() / 1000 + aheadS },
  })
  assert.deepEqual(await check({ addresses: { builtIn: {} } }), [])
  assert.partialDeepStrictEqual(await check(new Fault('chain/unreachable', 'silent')), [
    { isUnchecked: true },
  ])
  assert.partialDeepStrictEqual(await check(openChain(0)), [{ state: 'ok' }])
  assert.partialDeepStrictEqual(await check(openChain(3600)), [{ state: 'failed' }])
})

test('an edge that is starting is not taken for another program at its ports', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-starting-'))
  t.after(() => rm(folder, { recursive: true }))
  await lockFolder(folder)
  const [result] = await new MachineCheck({ folder } as CheckedEdge).checkSilentEdge()
  assert.equal(result!.what, `process ${process.pid} uses ${folder}, but the edge does not answer`)
  assert.match(result!.hint, /may still be starting/)
})

test('applications are not checked if the edge does not say whether it accepts them', async t => {
  if (await podmanProblem()) return t.skip('an old Podman is named first')
  const settings = settingsFrom([{ source: 'test', values: { 'hosting.run': 'on' } }])
  const silent = () => Promise.reject(new Fault('net/unreachable', 'silent'))
  assert.partialDeepStrictEqual(await checkHosting(settings, 'hosting', true, silent), { isUnchecked: true })
})

test('an edge that left or lost its stake is not reported as registered', () => {
  const owner = `0x${'5e'.repeat(20)}`
  const stake = 10n ** 20n
  const leftAt = Date.UTC(2027, 2, 1)
  const rows = [
    [{ stake, withdrawableAt: 0 }, 'ok', /registered with 100 INXT/],
    [{ stake, withdrawableAt: leftAt }, 'failed', /has left; its stake of 100 INXT is due on 2027-03-01/],
    [{ stake: 0n, withdrawableAt: 0 }, 'failed', /was slashed/],
  ] as const
  for (const [entry, state, says] of rows) {
    const result = checkStake({ owner, ...entry })
    assert.equal(result.state, state)
    assert.match(result.what, says)
  }
})

test('endpoints that omit events are named', () => {
  const standing = { isCurrent: false, isBehind: true, isIncomplete: true, missesEvents: true }
  const problems = new Problems(silentLog)
  problems.set('endpoint', endpointProblem(settingsFrom([]), standing))
  const status = {
    address: '192.0.2.1',
    version: '0.9.0',
    serving: [],
    members: [],
    chain: {},
    domains: { problems: [] },
    problems: problems.list(),
  }
  const reports = [{ edge: { address: status.address }, status } as unknown as EdgeReport]
  const line = checkEdges(reports, false).at(-1)!
  assert.match(line.what, /^192\.0\.2\.1: the Ethereum endpoints have omitted events/)
  assert.match(line.hint, /chain\.rpc/)
  const { changes } = verdictOf([checkChanges(reports, false)])
  assert.equal(changes.state, 'failed')
  assert.match(changes.what, /192\.0\.2\.1 .* omit events/)
})
