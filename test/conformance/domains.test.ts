// Custom domains in the lab: a root and a top-level domain served by NSD, and the claim monitor of an edge. It finds
// and follows delegations. A server that lies, stays silent or truncates its responses changes nothing.

import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { until } from '../harness/processes.ts'
import { startNsd } from './lab.ts'
import { labAddresses, rootAddresses } from './lab-zones.ts'
import { answers, type Namespace, openNamespace } from './namespace.ts'
import { labMissing } from './tools.ts'

const [labAddress, otherLabAddress] = labAddresses
const tokens = { me: 'a'.repeat(32), they: 'b'.repeat(32) } as const
type Owner = keyof typeof tokens
const head = (serial: number): string =>
  `$TTL 300\n@ SOA ns1.nic.lab. hostmaster.nic.lab. ${serial} 3600 600 1209600 60\n`
const rootText = `${head(1)}@ NS a.root-servers.net.
a.root-servers.net. A ${rootAddresses[0]}
lab NS ns1.nic.lab.
lab NS ns2.nic.lab.
ns1.nic.lab. A ${labAddress}
ns2.nic.lab. A ${otherLabAddress}
`
const ds = `4711 13 2 ${'cd'.repeat(32)}`
/** Too long for a datagram. */
const many = Array.from({ length: 50 }, (_, i) => `many NS n${i}.${tokens.me}.many\n`).join('')

let serial = 1
function labText(shop: Owner, split: Owner): string {
  return `${head(serial++)}@ NS ns1.nic
@ NS ns2.nic
ns1.nic A ${labAddress}
ns2.nic A ${otherLabAddress}
shop NS ns1.${tokens[shop]}.shop
ns1.${tokens[shop]}.shop A 192.0.2.1
ns1.${tokens[shop]}.shop AAAA 2001:db8::1
shop DS ${ds}
split NS ns1.${tokens[split]}.split
away NS ns.elsewhere.lab.
both NS ns1.${tokens.me}.both
both NS ns1.${tokens.they}.both
lower.deep NS ns1.${tokens.me}.lower.deep
co NS ns.co
ns.co A ${labAddress}
${many}`
}
const coText = `${head(1)}@ NS ns\nns A ${labAddress}\nshop NS ns1.${tokens.me}.example.net.\n`

interface Line {
  readonly domain: string
  readonly result: string
  readonly why?: string
  readonly kept?: Owner
  readonly hosts?: readonly string[][]
  readonly ds?: readonly string[]
  readonly requests: number
}

describe('custom domains', { skip: labMissing() }, () => {
  const stack = new AsyncDisposableStack()
  let namespace: Namespace
  before(async () => {
    namespace = await openNamespace([...rootAddresses, labAddress, otherLabAddress], labAddress, stack)
    const start = async (
      label: string,
      addresses: readonly string[],
      zones: [string, string][],
    ): Promise<void> => {
      const files = new Map<string, string>()
      for (const [zone, text] of zones) files.set(zone, await namespace.file(`${label}.${zone}zone`, text))
      await startNsd(namespace, label, addresses, files)
    }
    await start('root', rootAddresses, [['.', rootText]])
    await start(
      'one',
      [labAddress],
      [
        ['lab', labText('me', 'me')],
        ['co.lab', coText],
      ],
    )
    await start('two', [otherLabAddress], [['lab', labText('me', 'they')]])
    await Promise.all([
      answers(namespace, 'root', rootAddresses[0]!, '.'),
      answers(namespace, 'one', labAddress, 'lab'),
      answers(namespace, 'two', otherLabAddress, 'lab'),
    ])
    const names = ['away', 'both', 'lower.deep', 'many', 'nothing', 'shop.co', 'shop', 'split']
    const claims = names.flatMap(name =>
      (['me', 'they'] as const).map(owner => ({
        name: `${name}.lab`,
        owner,
        site: 'site',
        token: tokens[owner],
      })),
    )
    await namespace.start('watcher', process.execPath, [
      `${import.meta.dirname}/watcher.ts`,
      JSON.stringify(claims),
    ])
  })
  after(() => stack.disposeAsync())

  const lines = async (): Promise<Line[]> =>
    (await namespace.logOf('watcher'))
      .split('\n')
      .slice(0, -1)
      .map(line => JSON.parse(line) as Line)
  /** The next look-up of a requested domain, after the first `from` look-ups. */
  const seen = (
    what: string,
    domain: string,
    from: number,
    isWanted: (line: Line) => boolean,
  ): Promise<Line> =>
    until(what, 60_000, async () =>
      (await lines()).slice(from).find(line => line.domain === domain && isWanted(line)),
    )
  const signal = async (label: string, name: string): Promise<void> => {
    const pid = (await readFile(join(namespace.folder, `${label}.pid`), 'utf8')).trim()
    assert.equal((await namespace.run('kill', [`-${name}`, pid])).code, 0)
  }
  const change = async (label: 'one' | 'two', text: string): Promise<number> => {
    await namespace.file(`${label}.labzone`, text)
    await signal(label, 'HUP')
    return (await lines()).length
  }

  const rows: [domain: string, result: string, kept: Owner | undefined][] = [
    ['shop.lab', 'served', 'me'],
    ['many.lab', 'served', 'me'],
    ['lower.deep.lab', 'served', 'me'],
    ['shop.co.lab', 'served', 'me'],
    ['away.lab', 'elsewhere', undefined],
    ['both.lab', 'contested', undefined],
    ['nothing.lab', 'undelegated', undefined],
    ['split.lab', 'unclear', undefined],
  ]
  for (const [domain, outcome, kept] of rows) {
    test(`${domain}: ${outcome}`, async () => {
      // On a busy machine, a look-up may end without an answer, and is repeated.
      await seen(`a look-up of ${domain}`, domain, 0, line => line.result === outcome && line.kept === kept)
    })
  }

  test('glue and DS come from the parent, and a long NS set comes over TCP', async () => {
    const shop = await seen('the shop', 'shop.lab', 0, ({ hosts }) => hosts !== undefined)
    assert.deepEqual(shop.hosts, [[`ns1.${tokens.me}.shop.lab.`, '192.0.2.1', '2001:db8::1']])
    assert.deepEqual(shop.ds, [`12670d02${'cd'.repeat(32)}`])
    assert.equal((await seen('many', 'many.lab', 0, ({ hosts }) => hosts !== undefined)).hosts?.length, 50)
  })

  test('a new delegation is followed when both servers have it', async () => {
    const half = await change('one', labText('they', 'me'))
    const conflict = await seen(
      'the contradiction',
      'shop.lab',
      half,
      ({ result: resultKind }) => resultKind === 'unclear',
    )
    assert.equal(conflict.kept, 'me')
    const whole = await change('two', labText('they', 'they'))
    await seen('the new owner', 'shop.lab', whole, ({ kept }) => kept === 'they')
    const order = (await lines()).slice(whole).filter(({ domain }) => domain === 'shop.lab')
    const first = order.findIndex(({ result: status }) => status === 'served')
    assert.equal(order[first]!.kept, 'me') // and only the second look-up is believed
  })

  test('a server that starts to lie, and then stays silent, removes nothing', async () => {
    const lie = await change('two', labText('me', 'they'))
    const lying = await seen('the lie', 'shop.lab', lie, ({ result: outcome }) => outcome === 'unclear')
    assert.match(lying.why!, /servers of the parent disagree/)
    assert.equal(lying.kept, 'they')
    await signal('two', 'TERM')
    const from = (await lines()).length
    const silent = await seen('the silence', 'shop.lab', from, ({ why }) => /no answer/.test(why ?? ''))
    assert.equal(silent.kept, 'they')
  })
})
