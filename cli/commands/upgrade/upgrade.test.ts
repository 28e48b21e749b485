import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { Fault } from '../../../base/fault.ts'
import { shippedUnit, unitText } from '../edge/systemd-service.ts'
import { awaitHealth, type Health } from './compare-health.ts'
import { parseService } from './installed-service.ts'
import { switchRelease } from './switch-release.ts'

describe('the switch to a new release', () => {
  // Each row has the numbers of the steps that fail, and the number of the step that converts the data.
  const rows = [
    ['succeeds', [], 2, 'new restart', /^$/],
    ['goes back', [2], 9, 'new restart stop earlier restart', /earlier release runs again/],
    ['goes back if a unit cannot be written', [1], 9, 'new stop earlier restart', /runs again/],
    ['reports a failed way back', [2, 5], 9, 'new restart stop earlier restart', /failed too/],
    ['stays with converted data', [2], 2, 'new restart', /stays.*Going back loses all changes/],
    ['stays with data that was converted during the stop', [2, 4], 3, 'new restart stop restart', /stays/],
    ['stays if the edge cannot be stopped', [2, 3], 9, 'new restart stop', /stays/],
  ] as const
  for (const [title, failing, converting, expected, message] of rows)
    test(title, async () => {
      const steps: string[] = []
      const take = async (step: string): Promise<void> => {
        steps.push(step)
        if (failing.some(number => number === steps.length)) throw new Error('failed')
      }
      const told = await switchRelease({
        select: take,
        restart: () => take('restart'),
        stop: () => take('stop'),
        isConverted: async () => steps.length >= converting,
      }).catch(({ meaning, hint }: Fault) => `${meaning} ${hint}`)
      assert.equal(steps.join(' '), expected)
      assert.match(told ?? '', message)
    })
})

test('an upgraded edge must be steadily as healthy as before', async () => {
  const runs = { works: true, what: 'run' }
  const good: Health = {
    address: 'a',
    serving: ['a'],
    startedAt: 1,
    problems: [],
    sandbox: { functions: runs, stores: runs },
  }
  const sick = { ...good, serving: [], problems: [{ kind: 'disk', what: 'full', hint: '', isFailing: true }] }
  const sandbox = { functions: { works: false, what: 'do not run' }, stores: runs }
  const noEngine = { functions: runs, stores: { works: false, what: 'have no engine', hint: 'Install it.' } }
  const rows: [Health | undefined, (second: number) => Health | undefined, string | undefined][] = [
    [good, second => (second < 100 ? undefined : good), undefined],
    [sick, () => sick, undefined],
    [good, () => sick, 'full'],
    [good, second => (second % 10 === 0 ? sick : good), 'full'],
    [good, () => ({ ...good, serving: ['b'] }), 'DNS does not list this edge'],
    [good, () => ({ ...good, sandbox }), 'functions do not run'],
    [good, () => ({ ...good, sandbox: noEngine }), 'stores have no engine. Install it.'],
    [good, second => ({ ...good, startedAt: second < 10 ? 2 : 3 }), 'the edge has crashed'],
    [undefined, () => undefined, 'the edge does not answer'],
  ]
  for (const [before, statusAt, expected] of rows) {
    let now = 0
    const time = { now: () => now, pause: async (ms: number) => void (now += ms) }
    assert.equal(await awaitHealth(before, async () => statusAt(now / 1000), time), expected)
  }
})

test('the command of a unit is read as the set-up wrote it, and any other is refused', async () => {
  const shipped = await shippedUnit('inxt-edge')
  const service = {
    program: ['/usr/bin/node', '/opt/a b/inxt.mjs'],
    data: '/srv/5%% "$x"\\',
    config: '/etc/e',
  }
  assert.deepEqual(parseService(unitText(shipped, service.program, service), ''), service)
  const refusal = { code: 'edge/not-upgraded' }
  for (const unit of ['', shipped.replace(/^ExecStart=.*/m, '$& --set log.level=debug')])
    assert.throws(() => parseService(unit, ''), refusal)
  assert.throws(() => parseService(shipped, '[Service]\nExecStart=\n'), refusal)
})
