import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { Fault } from '../../base/fault.ts'
import { decisionMs, type NamedVersion, ServedVersions, type VersionHistory } from './served-versions.ts'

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
  test('an edge that reaches a provider never serves the earlier version', async () => {
    const edge = new Edge()
    edge.providers = 'answer'
    edge.change('v2', 2)
    assert.equal(await edge.served(), 'v2')
  })

  test('without a provider it is the stored one, which stays pinned, until a provider answers', async () => {
    const edge = new Edge()
    edge.change('v2', 2)
    edge.change('v3', 3)
    await edge.served()
    assert.deepEqual(edge.versions.find('site'), { root: 'v1', sequence: 1, unreachable: 'v3' })
    assert.deepEqual([...edge.versions.fallbacks()], ['v1'])
    edge.providers = 'answer'
    await edge.pass(1000)
    assert.equal(await edge.served(), 'v3')
    assert.equal(edge.versions.fallbacks().size, 0)
  })

  test('requests wait for a silent provider for a limited time', async () => {
    const edge = new Edge()
    edge.providers = 'hang'
    edge.change('v2', 2)
    const served = edge.served()
    await edge.pass(decisionMs)
    assert.equal(await served, 'v1')
  })

  test('a block that goes missing later has the same effect', async () => {
    const edge = new Edge()
    edge.providers = 'answer'
    edge.change('v2', 2)
    await edge.served()
    edge.versions.blockMissing('v2', 'block')
    assert.equal(await edge.served(), 'v1')
  })

  test('the earlier version is known after a restart', async () => {
    const edge = new Edge()
    const saved = edge.versions.save()
    edge.name = { root: 'v2', sequence: 2, owner: 'ann' }
    edge.versions = edge.start(saved)
    assert.equal(await edge.served(), 'v1')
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
    test(`a version does not return after ${what}, and the edge withdraws`, async () => {
      const edge = new Edge()
      for (const change of changes) edge.change(...change)
      edge.versions.blockMissing('v2', 'v2')
      assert.equal(await edge.served(), 'v2')
      assert.deepEqual(edge.versions.unreachableSites(), [{ label: 'site', isStale: false }])
    })

  test('a version does not return after a rollback from it', async () => {
    const edge = new Edge()
    edge.stored.add('v2')
    edge.change('v2', 2)
    edge.stored.delete('v1')
    edge.change('v1', 3)
    edge.versions.blockMissing('v1', 'v1')
    assert.equal(await edge.served(), 'v1')
  })
})
