import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault } from '../../base/fault.ts'
import { type InvitationOptions, inviteEdges } from './replicate-upload.ts'

interface Edge {
  readonly peer: string
}

const self = 'self'

interface World {
  /** In the order of their responsibility for the new root. */
  readonly edges: readonly string[]
  readonly replicas?: number
  /** Edges that store the present version. */
  readonly holders?: readonly string[]
  /** Edges that accept no request. */
  readonly unreachable?: readonly string[]
  /** Edges that die after they accepted. */
  readonly dying?: readonly string[]
}

/** Returns whom the edge asked. An edge that accepts has everything two intervals later. */
async function askedIn({
  edges,
  replicas = 3,
  holders = [],
  unreachable = [],
  dying = [],
}: World): Promise<string[]> {
  const asked: string[] = []
  const acceptedAt = new Map<string, number>()
  let now = 0
  const all = edges.map((peer): Edge => ({ peer: peer }))
  const live = (): Edge[] => all.filter(({ peer }) => !(dying.includes(peer) && acceptedAt.has(peer)))
  const options: InvitationOptions<Edge> = {
    self,
    replicas,
    live,
    responsible: (_, countMax) => live().slice(0, countMax),
    providers: async root =>
      live().filter(({ peer }) =>
        root === 'present' ? holders.includes(peer) : now >= (acceptedAt.get(peer) ?? Infinity) + 6000,
      ),
    rootOfName: () => (holders.length > 0 ? 'present' : undefined),
    async ask({ peer }) {
      asked.push(peer)
      if (unreachable.includes(peer)) throw new Fault('net/unreachable', 'no answer in 2000 ms')
      acceptedAt.set(peer, now)
    },
    async pause(ms) {
      now += ms
    },
    onRefused() {},
  }
  await inviteEdges(options, { name: 'mysite', root: 'new' }, 'grant')
  return asked
}

test('asks other edges until enough store an upload', async () => {
  const edges = ['a', 'self', 'b', 'c', 'd', 'e']
  const rows: [string, World, string[]][] = [
    ['the responsible ones', { edges }, ['a', 'b']],
    ['all of them if this edge is not responsible', { edges: ['a', 'b', 'c', 'self'] }, ['a', 'b', 'c']],
    ['the next one for one that cannot be reached', { edges, unreachable: ['a'] }, ['a', 'b', 'c']],
    ['the next one for one that dies before it has everything', { edges, dying: ['b'] }, ['a', 'b', 'c']],
    ['first one that stores the present version', { edges, holders: ['self', 'd'] }, ['d', 'a']],
    ['one if this edge alone is responsible', { edges: ['self', 'a', 'b'], replicas: 1 }, ['a']],
    ['nobody in a network of one edge', { edges: ['self'] }, []],
    ['each at most once if none can be reached', { edges: ['a', 'self'], unreachable: ['a'] }, ['a']],
  ]
  for (const [title, world, expected] of rows) assert.deepEqual(await askedIn(world), expected, title)
})

test('repeats the request until the edge has read the registration of the name', async () => {
  let attempts = 0
  const edges: Edge[] = [{ peer: self }, { peer: 'a' }]
  await inviteEdges(
    {
      self,
      replicas: 2,
      live: () => edges,
      responsible: () => edges,
      providers: async () => (attempts === 3 ? edges : []),
      rootOfName: () => undefined,
      async ask() {
        if (++attempts < 3) throw new Fault('name/invalid', 'the name mysite is not registered')
      },
      async pause() {},
      onRefused: () => assert.fail('it accepts the third request'),
    },
    { name: 'mysite', root: 'new' },
    'grant',
  )
  assert.equal(attempts, 3)
})
