import assert from 'node:assert/strict'
import { test } from 'node:test'
import { chooseAddresses, type EdgeAddresses, type LastChoice } from './choose-addresses.ts'
import { lastingIpv6, type Machine } from './own-addresses.ts'

const [one, two, inside, otherInside] = ['203.0.113.1', '203.0.113.2', '10.0.0.1', '10.0.0.2']
const [six, otherSix] = ['2001:db8::1', '2001:db8::2']

interface Run {
  /** Addresses of the machine. */
  readonly has: string[]
  readonly seen?: string
  readonly given?: Partial<EdgeAddresses>
  /** Operator's edits to the file before the run. */
  readonly edits?: Partial<EdgeAddresses>
}

function machineOf({ has, seen }: Run): Machine {
  const ipv6 = has.filter(address => address.includes(':'))
  return { addresses: ['127.0.0.1', ...has], source: has[0], ipv6, seenAddress: async () => seen }
}

/** Returns address, IPv6 address and listeners after the runs, and the warnings. One more run must change nothing. */
async function after(runs: Run[], last?: LastChoice): Promise<string[]> {
  let written: Partial<EdgeAddresses> = {}
  let warnings: readonly string[] = []
  for (const run of runs) {
    const sources = { given: run.given ?? {}, written: { ...written, ...run.edits }, last }
    ;({ values: written, last, warnings } = await chooseAddresses(sources, machineOf(run)))
  }
  const again = await chooseAddresses({ given: {}, written, last }, machineOf(runs.at(-1)!))
  assert.deepEqual(again.values, written)
  return [written['edge.address']!, written['edge.ipv6'] ?? '', written['edge.listen'] ?? '', ...warnings]
}

const translated: Run = { has: [inside], given: { 'edge.address': one } }

test('a later set-up follows the machine', async () => {
  const rows: [string, Run[], string[]][] = [
    ['new address', [{ has: [one] }, { has: [two] }], [two, '', '']],
    [
      'a given address is lost',
      [{ has: [one], given: { 'edge.address': one } }, { has: [two] }],
      [two, '', ''],
    ],
    ['a further address', [{ has: [one] }, { has: [two, one] }], [one, '', '']],
    [
      'a private network',
      [{ has: [inside], seen: inside }, { has: [otherInside, six] }],
      [otherInside, '', ''],
    ],
    ['IPv6 comes', [{ has: [one] }, { has: [one, six] }], [one, six, '']],
    ['IPv6 goes', [{ has: [one, six] }, { has: [one] }], [one, '', '']],
    ['IPv6 returns', [{ has: [one, six] }, { has: [one] }, { has: [one, otherSix] }], [one, otherSix, '']],
    ['a further IPv6 address', [{ has: [one, six] }, { has: [one, otherSix, six] }], [one, six, '']],
    ['given IPv6 goes', [{ has: [one, six], given: { 'edge.ipv6': six } }, { has: [one] }], [one, '', '']],
    ['IPv6 comes behind NAT', [translated, { has: [inside, six] }], [one, six, `${inside},${six}`]],
    ['IPv6 goes behind NAT', [translated, { has: [inside, six] }, { has: [inside] }], [one, '', inside]],
    ['NAT comes', [{ has: [one] }, { has: [inside], seen: two }], [two, '', inside]],
    ['NAT goes', [translated, { has: [two] }], [two, '', '']],
    ['new private address', [translated, { has: [otherInside] }], [one, '', otherInside]],
    [
      'new address of the NAT',
      [
        { has: [inside], seen: one },
        { has: [inside], seen: two },
      ],
      [two, '', inside],
    ],
    ['no edge answers', [{ has: [inside], seen: one }, { has: [inside] }], [one, '', inside]],
    [
      'a neighbour answers',
      [
        { has: [inside], seen: one },
        { has: [inside], seen: inside },
      ],
      [one, '', inside],
    ],
  ]
  for (const [what, runs, expected] of rows) assert.deepEqual(await after(runs), expected, what)
})

test('what the operator set stays, and a doubt is a warning', async () => {
  const wildcard: Run = { has: [one], given: { 'edge.listen': '0.0.0.0' } }
  const rows: [Run[], string[], RegExp?][] = [
    [
      [{ has: [one, six], given: { 'edge.ipv6': '' } }, { has: [one, six] }],
      [one, '', ''],
    ],
    [
      [{ has: [one, six] }, { has: [one, six], edits: { 'edge.ipv6': '' } }],
      [one, '', ''],
    ],
    [
      [{ has: [one] }, { has: [inside], edits: { 'edge.address': two } }],
      [two, '', inside],
    ],
    [[translated, { has: [inside], seen: two }], [one, '', inside], /edge join --address 203\.0\.113\.2`/],
    [
      [wildcard, { has: [two] }],
      [two, '', '0.0.0.0'],
    ],
    [[wildcard, { has: [one, six] }], [one, '', '0.0.0.0'], /edge join --ipv6 2001:db8::1`/],
    [
      [wildcard, { has: [one, six], given: { 'edge.ipv6': six } }],
      [one, six, `0.0.0.0,${six}`],
    ],
    [[{ has: [one], given: { 'edge.ipv6': six, 'edge.listen': '0.0.0.0,::' } }], [one, six, '0.0.0.0,::']],
  ]
  for (const [runs, expected, warning = /^$/] of rows) {
    const result = await after(runs)
    assert.deepEqual(result.slice(0, 3), expected)
    assert.match(result.slice(3).join(), warning)
  }
})

test('an address that cannot be found or listened at is refused', async () => {
  await assert.rejects(after([{ has: [inside] }]), /has no public IPv4 address/)
  await assert.rejects(after([{ has: [one] }, { has: [inside] }]), /has lost 203\.0\.113\.1/)
  await assert.rejects(after([{ has: [one], given: { 'edge.ipv6': six } }]), /does not have the IPv6 address/)
})

test('only public and lasting IPv6 addresses are announced', () => {
  const table = [
    '00000000000000000000000000000001 01 80 10 80       lo',
    'fe800000000000000000000000000001 02 40 20 80     eth0',
    'fd000000000000000000000000000001 02 40 00 80     eth0',
    '20010db8000000000000000000000003 02 40 00 01     eth0',
    '20010db8000000000000000000000004 02 40 00 20     eth0',
    '20010db8000000000000000000000005 02 40 00 c0     eth0',
    '20010db8000000000000000000000001 02 40 00 00     eth0',
    '20010db8000000000000000000000002 102 40 00 82     eth1',
  ]
  assert.deepEqual(lastingIpv6(table.join('\n')), [six, otherSix])
})
