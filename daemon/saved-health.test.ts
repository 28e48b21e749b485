// The files that keep verdicts over a restart, when they are damaged or cannot be written.

import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { failing, healthy } from '../base/health-checks/check-results.ts'
import { DamagedFiles } from '../base/io/damaged-files.ts'
import { type Log, silentLog } from '../base/io/log.ts'
import { openStateFile, type StateCodec } from '../base/io/state-file.ts'
import { noFaults } from '../overlay/health/verdicts.ts'
import { classOfFile } from '../services/backups/data-files.ts'
import { HealthChecks } from '../services/health/health-checks.ts'
import type { Target } from '../services/health/target.ts'
import { openMissedEvents } from '../services/names/open-missed-events.ts'
import { openSavedVerdicts } from '../services/reachability/io/saved-verdicts.ts'
import { TestNetwork } from '../services/testing-host.ts'

/** One run of the part of an edge that owns a file. */
interface Run extends AsyncDisposable {
  /** Makes the edge find a failure. */
  fail(): Promise<void>
  state(): 'failing' | 'unknown' | 'healthy'
}

async function dataFolder(t: TestContext) {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-saved-health-'))
  t.after(() => rm(folder, { recursive: true }))
  const warnings: string[] = []
  let onWarning = (): void => {}
  const log: Log = Object.assign(Object.create(silentLog), {
    warn(fields: object, text: string) {
      warnings.push(`${text} ${JSON.stringify(fields)}`)
      onWarning()
    },
  })
  const warned = async (text: string): Promise<string> => {
    const find = () => warnings.find(line => line.startsWith(text))
    while (find() === undefined) await new Promise<void>(resolve => (onWarning = resolve))
    return find()!
  }
  return { folder, log, damage: new DamagedFiles(folder, log, classOfFile), warnings, warned }
}

type DataFolder = Awaited<ReturnType<typeof dataFolder>>

async function startHealthChecks({ folder, log, damage }: DataFolder): Promise<Run> {
  const network = new TestNetwork()
  const host = Object.assign(network.start(1), {
    openStateFile: <T>(name: string, codec: StateCodec<T>) =>
      openStateFile(join(folder, name), { ...codec, damage }, log),
  })
  let result = healthy
  const about = { kind: 'record', name: 'app', target: '192.0.2.9', check: 'tcp:80' } as const
  const targets: Target[] = [
    { key: 'a', about, group: 'app', pace: { intervalS: 1 }, probe: async () => result },
  ]
  const checks = await HealthChecks.open(host)
  checks.add(() => targets)
  return {
    async fail() {
      result = failing('closed')
      await network.pass(6000, 50)
    },
    state() {
      const { state } = checks.list()[0]!
      return state === 'not-checked' ? 'unknown' : state
    },
    [Symbol.asyncDispose]: () => network.stop(1),
  }
}

async function startVerdicts(data: DataFolder): Promise<Run> {
  const stack = new AsyncDisposableStack()
  const { restored, save } = await openSavedVerdicts({ ...data, stack })
  let verdicts = restored
  return {
    async fail() {
      const verdict = { peer: 'a', faults: { ...noFaults, isSlow: true }, leftSites: [] }
      verdicts = { ...restored, ipv4: { own: [], verdicts: [verdict] } }
      save(verdicts)
    },
    state: () => (verdicts.ipv4.verdicts.length > 0 ? 'failing' : 'unknown'),
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  }
}

async function startMissedEvents(data: DataFolder): Promise<Run> {
  const stack = new AsyncDisposableStack()
  const view = { height: 1, names: 'n', claims: 'c', edges: 'e' }
  // The registry has a gap in its events, which proves it wrong without an endpoint.
  const registry = {
    changedAtBlock: () => 1,
    head: () => ({ number: 1 }),
    eventCounts: () => ({ hasGap: true }),
  }
  const chain = {
    addresses: { chainId: 1, contracts: { NameRegistry: { address: '0xaa' } }, deployedAtBlock: 0 },
    follower: { registry, status: () => view, isRereading: () => false, reread() {} },
    endpoints: [{ url: 'http://127.0.0.1', call: () => assert.fail('no endpoint is needed') }],
  }
  const options = { digests: async () => view, onChange() {} }
  const missed = await openMissedEvents({ ...data, stack }, chain as never, {} as never, options)
  return {
    async fail() {
      await missed.note({ peer: 'a', address: '', httpPort: 0 }, { ...view, claims: 'other' })
      await missed.check()
    },
    state: () => (missed.wrong() ? 'failing' : 'unknown'),
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  }
}

const owners = {
  'health.json': startHealthChecks,
  'verdicts.json': startVerdicts,
  'missed-events.json': startMissedEvents,
}

const damages: [reason: string, damaged: (text: string) => string][] = [
  ['it is empty', () => ''],
  ['it is not valid JSON', text => text.slice(0, text.length / 2)],
  ['it is not valid JSON', text => '\0'.repeat(text.length)],
  [
    'its checksum is wrong',
    text => text.replace(/"failing"|true/, found => (found === 'true' ? 'false' : '"healthy"')),
  ],
  ['its format is unknown', () => 'null'],
  ['its format is unknown', () => '{"version":2}'],
]

for (const [name, start] of Object.entries(owners)) {
  const stateAfterRestart = async (data: DataFolder) => {
    await using run = await start(data)
    return run.state()
  }

  test(`a damaged ${name} is set aside and reported, and the failure is found again`, async t => {
    const first = await dataFolder(t)
    {
      await using run = await start(first)
      await run.fail()
    }
    assert.equal(await stateAfterRestart(first), 'failing')
    assert.deepEqual(first.warnings, [])
    const intact = await readFile(join(first.folder, name), 'utf8')
    for (const [reason, damaged] of damages) {
      const data = await dataFolder(t)
      const file = join(data.folder, name)
      await writeFile(file, damaged(intact))
      {
        await using run = await start(data)
        assert.equal(run.state(), 'unknown', reason)
        await run.fail()
      }
      assert.equal(await stateAfterRestart(data), 'failing', reason)
      const fields = { file, what: reason, keptAs: `${file}.damaged` }
      assert.deepEqual(data.warnings, [`a damaged file was set aside ${JSON.stringify(fields)}`])
      assert.ok(existsSync(fields.keptAs))
      assert.deepEqual(data.damage.repaired(), [name], 'the status of the edge names the file')
    }
  })

  test(`an edge runs without a writable ${name}, says so, and saves it when it can`, async t => {
    const data = await dataFolder(t)
    const file = join(data.folder, name)
    // Permissions would not stop root.
    await mkdir(file)
    {
      await using run = await start(data)
      assert.equal(run.state(), 'unknown')
      assert.ok((await data.warned('the saved state cannot be read')).includes(name))
      await run.fail()
      assert.equal(run.state(), 'failing')
      assert.ok((await data.warned('saving the state failed')).includes(name))
      await rm(file, { recursive: true })
    }
    assert.equal(await stateAfterRestart(data), 'failing')
    assert.equal(data.warnings.length, 2)
  })
}
