import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { Fault } from '../../base/fault.ts'
import {
  attemptMs,
  decisionMs,
  type NamedVersion,
  ServedVersions,
  type VersionHistory,
} from './served-versions.ts'

/** An edge that stores the version `v1` of `site`. Its timers run only when `pass` is called. */
class Edge {
  name: NamedVersion | undefined = { root: 'v1', sequence: 1, owner: 'ann' }
  providers: 'answer' | 'fail' | 'hang' = 'fail'
  readonly stored = new Set(['v1'])
  readonly timers = new Set<{ ms: number; action: () => void }>()
  versions = this.start([])

  start(restored: [string, VersionHistory][]): ServedVersions {
    const versions = new ServedVersions(
      {
        versionOf: () => this.name,
        isStored: root => this.stored.has(root),
        fetch: async () => {
          if (this.providers === 'hang') await new Promise(() => {})
          if (this.providers === 'fail') throw new Fault('content/missing', 'no provider')
        },
        clock: {
          after: (ms, action) => {
            const timer = { ms, action }
            this.timers.add(timer)
            return () => this.timers.delete(timer)
          },
        },
        onChange() {},
        onBug: assert.ifError,
      },
      restored,
    )
    versions.find('site')
    return versions
  }

  async pass(ms: number): Promise<void> {
    await setImmediate()
    for (const timer of [...this.timers].filter(timer => timer.ms <= ms)) {
      this.timers.delete(timer)
      await timer.action()
    }
  }

  change(root: string | undefined, sequence: number, owner = 'ann'): void {
    this.name = root === undefined ? undefined : { root, sequence, owner }
    this.versions.nameChanged('site')
  }

  async served(): Promise<string | undefined> {
    await this.versions.pending('site')
    return this.versions.find('site')?.root
  }
}

describe('the version that an edge serves', () => {
  test('an edge that reaches a provider serves the new version, and stays in DNS', async () => {
    const edge = new Edge()
    edge.providers = 'answer'
    edge.change('v2', 2)
    assert.equal(await edge.served(), 'v2')
    await edge.pass(decisionMs)
    assert.deepEqual(edge.versions.unreachableSites(), [])
  })

  test('a visitor waits only briefly for a version that is known to be unreachable', async () => {
    const edge = new Edge()
    const [never, bytes] = [new Promise<Uint8Array>(() => {}), Uint8Array.of(1)]
    edge.providers = 'hang'
    edge.change('v2', 2)
    assert.equal(edge.versions.limitWait('v2', never), never)
    await edge.pass(decisionMs)
    assert.equal(await edge.versions.limitWait('v2', Promise.resolve(bytes)), bytes)
    const refused = assert.rejects(edge.versions.limitWait('v2', never), { code: 'content/missing' })
    void edge.pass(decisionMs)
    edge.providers = 'fail'
    await refused
  })

  test('requests wait through a failed attempt, and the edge stays in DNS', async () => {
    const edge = new Edge()
    edge.change('v2', 2)
    await edge.pass(attemptMs)
    assert.notEqual(edge.versions.pending('site'), undefined)
    assert.deepEqual(edge.versions.unreachableSites(), [])
    edge.providers = 'answer'
    await edge.pass(attemptMs)
    assert.equal(edge.versions.pending('site'), undefined)
    await edge.pass(decisionMs)
    assert.deepEqual(edge.versions.unreachableSites(), [])
  })

  for (const providers of ['fail', 'hang'] as const)
    test(`it is never the earlier one if providers ${providers}: the edge withdraws until one answers`, async () => {
      const edge = new Edge()
      edge.providers = providers
      edge.change('v2', 2)
      edge.change('v3', 3)
      const served = edge.served()
      await edge.pass(decisionMs)
      assert.equal(await served, 'v3')
      assert.deepEqual(edge.versions.unreachableSites(), ['site'])
      edge.providers = 'answer'
      await edge.pass(1000)
      assert.deepEqual(edge.versions.unreachableSites(), [])
    })

  test('a block that goes missing later has the same effect, until the version is stored', async () => {
    const edge = new Edge()
    edge.providers = 'answer'
    edge.change('v2', 2)
    await edge.served()
    edge.versions.blockMissing('v2', 'block')
    assert.deepEqual([await edge.served(), edge.versions.unreachableSites()], ['v2', ['site']])
    edge.stored.add('v2')
    assert.deepEqual(edge.versions.unreachableSites(), [])
  })

  test('an edge that has missed a publication while it was stopped finds out at its start', async () => {
    const edge = new Edge()
    const saved = edge.versions.save()
    edge.name = { root: 'v2', sequence: 2, owner: 'ann' }
    edge.versions = edge.start(saved)
    await edge.pass(decisionMs)
    assert.deepEqual([await edge.served(), edge.versions.unreachableSites()], ['v2', ['site']])
  })

  const withdrawn: Record<string, Parameters<Edge['change']>[]> = {
    'an unpublish': [
      [undefined, 2],
      ['v2', 3],
    ],
    'a transfer': [
      ['v1', 2, 'bob'],
      ['v2', 3, 'bob'],
    ],
    'changes that the edge has missed': [['v2', 3]],
    'a reorganisation': [['v2', 0]],
  }
  for (const [what, changes] of Object.entries(withdrawn))
    test(`earlier versions are forgotten after ${what}, and the edge withdraws`, async () => {
      const edge = new Edge()
      for (const change of changes) edge.change(...change)
      assert.deepEqual(edge.versions.earlierRoots('site'), [])
      edge.versions.blockMissing('v2', 'v2')
      assert.equal(await edge.served(), 'v2')
      assert.deepEqual(edge.versions.unreachableSites(), ['site'])
    })

  test('a version is forgotten after a rollback from it', async () => {
    const edge = new Edge()
    edge.stored.add('v2')
    edge.change('v2', 2)
    assert.deepEqual(edge.versions.earlierRoots('site'), ['v1'])
    edge.change('v1', 3)
    assert.deepEqual([await edge.served(), edge.versions.earlierRoots('site')], ['v1', []])
  })
})
