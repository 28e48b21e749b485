import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ClaimEntry } from '../../registry-contract/names/domain-claims.ts'
import { type Delegation, evaluateClaims } from '../../resolver/delegation/evaluate-claims.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { createZone } from '../../resolver/zone/build-zone.ts'
import { readZone } from '../../resolver/zone/parse-zone-file.ts'
import { type ClaimedDomain, type Confirmation, confirmClaims, hostText } from './confirm-claims.ts'
import { readParentZone } from './parent-zone.ts'

const edge = '192.0.2.1'
const token = 'c'.repeat(32)
const claimOf = (owner: string, name = 'dev.example.com'): ClaimEntry => {
  return { domain: '0x', name, owner, site: '0xsite', token }
}
const [trusted, limited] = [claimOf('administrator'), claimOf('publisher')]
const added: ClaimEntry = { ...trusted, isAdded: true }

function at(...hosts: string[]): Delegation {
  const parsed = hosts.map(text => text.split(' '))
  const named = parsed.map(([host, ...addresses]) => ({ name: parseName(host!), addresses }))
  return { kind: 'delegated', hosts: named, ttlS: 60, ds: [] }
}
const pair = at('a.ns.cdn.example', 'b.ns.cdn.example')
const servedAs = (claim: ClaimEntry, delegation: Delegation) => ({ claim, delegation, clearAt: 0 })

const inPrivate: Confirmation = {
  suffix: 'cdn.example',
  isPrivateNetwork: true,
  resolver: {
    resolve: async () => ({ records: [], server: '198.51.100.1', ttlS: 60 }),
    async addresses(name) {
      if (name === parseName('silent.example')) return undefined
      return { addresses: [name === parseName('vanity.example') ? edge : '198.51.100.1'], ttlS: 60 }
    },
  },
  isEdge: address => address === edge,
  needsNoToken: ({ owner }) => owner === 'administrator',
  mayChange: () => true,
  serversOf: () => pair.hosts.map(host => ({ host: hostText(host), addresses: [edge] })),
}
const inOpen: Confirmation = { ...inPrivate, isPrivateNetwork: false, needsNoToken: () => false }

/** Returns the kind of result, or the state and the first name server of a served domain. */
async function outcome(
  claim: ClaimEntry,
  given: Partial<ClaimedDomain> & Pick<ClaimedDomain, 'found'>,
  options = inPrivate,
): Promise<string> {
  const finding = await confirmClaims({ claims: [claim], served: undefined, ...given }, options)
  const result = evaluateClaims([claim], finding)
  if (result.kind !== 'served') return result.kind
  const { pending, hosts } = result.delegation
  return `${pending?.isLost ? 'lost' : (pending?.kind ?? 'edges')} ${hostText(hosts[0]!)}`
}

function below(records: string, owner = 'colleague'): Pick<ClaimedDomain, 'found' | 'parent'> {
  const apex = parseName('example.com')
  const text = `$TTL 60\n@ SOA ns.other. hostmaster 1 2 3 4 5\n@ NS ns.other.\n${records}\n`
  const zone = createZone(readZone(text, apex).records, apex)
  const read = readParentZone({ zone, log: undefined }, 'dev.example.com')!
  return { found: read.finding, parent: { ...read, claim: claimOf(owner, 'example.com'), isDelegated: true } }
}

test('an added domain has the pair, unless its parent leads to the edges under other names', async () => {
  assert.equal(await outcome(added, { found: { kind: 'undelegated' } }), 'undelegated a.ns.cdn.example')
  assert.equal(await outcome(added, { found: at('ns.provider.example') }), 'elsewhere a.ns.cdn.example')
  assert.equal(await outcome(added, { found: pair }), 'edges a.ns.cdn.example')
  assert.equal(await outcome(added, { found: at('vanity.example') }), 'edges vanity.example')
  assert.equal(await outcome(added, { found: at(`ns.dev.example.com ${edge}`) }), 'edges ns.dev.example.com')
  assert.equal(await outcome(added, { found: at(`${token}.example`) }), `edges ${token}.example`)
})

test('only a domain that was delegated can lose its delegation', async () => {
  const found = at('ns.provider.example')
  const pending = { kind: 'undelegated', hosts: [] } as const
  const after = (before: Delegation) => outcome(added, { found, served: servedAs(added, before) })
  assert.match(await after(pair), /^lost/)
  assert.match(await after({ ...pair, pending: { ...pending, isLost: true } }), /^lost/)
  assert.match(await after({ ...pair, pending }), /^elsewhere/)
  const silent = at('silent.example')
  assert.equal(await outcome(added, { found: silent, served: servedAs(added, silent) }), 'unclear')
})

test('the bare pair confirms no claim of an outsider, or of a limited publisher', async () => {
  assert.equal(await outcome(trusted, { found: pair }), 'edges a.ns.cdn.example')
  assert.equal(await outcome(limited, { found: pair }), 'elsewhere')
  const served = servedAs(limited, at(`${token}.example`))
  assert.equal(await outcome(limited, { found: pair, served }), 'edges a.ns.cdn.example')
  assert.equal(await outcome(limited, { found: pair, served }, inOpen), 'elsewhere')
  assert.match(await outcome(limited, { found: at(`${token}.a.ns.cdn.example`) }, inOpen), /^edges/)
})

test("a claim below somebody else's zone needs its token there", async () => {
  for (const options of [inPrivate, inOpen]) {
    assert.equal(await outcome(limited, below(''), options), 'undelegated')
    assert.equal(await outcome(limited, below('dev NS a.ns.cdn.example.'), options), 'elsewhere')
    assert.match(await outcome(limited, below(`dev NS ${token}.example.`), options), /^edges/)
    assert.match(await outcome(limited, below(`_inxt.dev TXT ${token}`), options), /^edges/)
    const served = servedAs(limited, at(`${token}.example`))
    assert.equal(await outcome(limited, { ...below(''), served }, options), 'undelegated')
  }
})

test("the parent's owner needs no token, but a claim alone hides none of its records", async () => {
  assert.match(await outcome(limited, below('', 'publisher'), inOpen), /^edges/)
  for (const record of ['x.dev A 192.0.2.9', '* A 192.0.2.9', '@ DNAME example.org.'])
    assert.equal(await outcome(limited, below(record, 'publisher'), inOpen), 'undelegated', record)
  assert.equal(await outcome(limited, below('dev NS ns.other.', 'publisher'), inOpen), 'elsewhere')
  const withoutRight = { ...inPrivate, mayChange: () => false }
  assert.equal(await outcome(limited, below('', 'publisher'), withoutRight), 'undelegated')
  assert.equal(await outcome(added, below('dev NS ns.other.')), 'edges a.ns.cdn.example')
})

test('a subdomain keeps the glue that its parent has for it', async () => {
  const host = `ns1.${token}.dev`
  const { found } = below(`dev NS ${host}\n${host} A ${edge}`)
  assert.deepEqual(found.kind === 'delegated' && found.hosts, at(`${host}.example.com ${edge}`).hosts)
})
