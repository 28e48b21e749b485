// The first answer to a name: `inxt resolver` beside unbound, which both ask the same name servers from a root of their
// own, and validate signatures. Run `npm run bench -- cold-names` as root on Debian.
//
// The servers of one zone answer over loopback, those of the other as late as a server 10 ms away. One question follows
// the other, so other load on the machine matters little beside the ratio. The first hundreds of names take V8 longer
// than all later ones, so they have a line of their own.

import { join } from 'node:path'
import {
  type Lab,
  openLab,
  peerAddresses,
  resolverAddresses,
  startNsd,
  startResolvers,
} from '../../test/conformance/lab.ts'
import { inxt, ownerAddresses, ownerZone } from '../../test/conformance/lab-zones.ts'
import { answers } from '../../test/conformance/namespace.ts'
import { labMissing } from '../../test/conformance/tools.ts'

const rounds = 10
const namesPerRound = 50
const roundTripMs = 10
/** Rounds between the first names and the later ones. */
const warmUpRounds = 40
const measured: readonly [what: string, below: string, firstRound: number][] = [
  ['servers on loopback, just started', 'wild.live.lab', 0],
  [
    `servers on loopback, after ${(rounds + warmUpRounds) * namesPerRound} names`,
    'wild.live.lab',
    rounds + warmUpRounds,
  ],
  [`servers ${roundTripMs} ms away`, ownerZone, 0],
]

const missing = labMissing()
if (missing) console.log(`  ${missing}`)
else await run()

async function run(): Promise<void> {
  await using stack = new AsyncDisposableStack()
  const lab = await openLab(stack)
  await Promise.all([startLateServer(lab), startResolvers(lab)])
  for (const [what, below, firstRound] of measured) {
    if (firstRound > 0) await firstAnswers(lab, below, rounds, warmUpRounds)
    const [ours, unbound] = await firstAnswers(lab, below, firstRound, rounds)
    const ratio = (ours / unbound).toFixed(2)
    console.log(`  first answer, ${what}: ours ${ours} ms, unbound ${unbound} ms, ratio ${ratio}`)
  }
}

function namesOf(round: number): string[] {
  return Array.from({ length: namesPerRound }, (_, i) => `n${round}-${i}`)
}

/** Every name of the zone exists, and is signed by the key that the lab's top-level domain names. */
async function startLateServer({ namespace }: Lab): Promise<void> {
  const names = Array.from({ length: rounds }, (_, round) => namesOf(round)).flat()
  const text = `$ORIGIN ${ownerZone}.
$TTL 3600
@ SOA ns1 hostmaster 1 14400 3600 1209600 300
@ NS ns1
ns1 A ${ownerAddresses[0]}
${names.map(name => `${name} A 192.0.2.1\n`).join('')}`
  const zone = await namespace.file('late.zone', text)
  const keys = join(namespace.folder, `keys-${ownerZone}`)
  const sign = [
    'domain',
    'zone',
    'sign',
    zone,
    '--zone',
    ownerZone,
    '--keys',
    keys,
    '--out',
    `${zone}.signed`,
  ]
  const { code, stderr } = await namespace.run(process.execPath, [inxt, ...sign])
  if (code !== 0) throw new Error(stderr)
  await startNsd(namespace, 'nsd', [peerAddresses.nsd], new Map([[ownerZone, `${zone}.signed`]]))
  const words = [
    join(import.meta.dirname, '../../test/conformance/late-relay.ts'),
    peerAddresses.nsd,
    `${roundTripMs}`,
  ]
  await namespace.start('late', process.execPath, [...words, ...ownerAddresses])
  await answers(namespace, 'late', ownerAddresses[0], ownerZone)
}

/** Medians in ms. */
async function firstAnswers(
  { namespace }: Lab,
  below: string,
  firstRound: number,
  count: number,
): Promise<readonly [number, number]> {
  const servers = [resolverAddresses.ours, resolverAddresses.unbound]
  const times: number[][] = servers.map(() => [])
  for (let round = firstRound; round < firstRound + count; round++) {
    const questions = namesOf(round).map(name => `${name}.${below} A\n`)
    const file = await namespace.file('cold-names', questions.join(''))
    for (const [i, address] of servers.entries()) {
      const { stdout } = await namespace.run('dig', ['-u', `@${address}`, '-f', file])
      const found = [...stdout.matchAll(/status: NOERROR[\s\S]*?Query time: (\d+) usec/g)]
      if (found.length < namesPerRound) throw new Error(`${address} answered ${found.length} questions`)
      times[i]!.push(...found.map(([, us]) => Number(us)))
    }
  }
  return times.map(medianMs) as [number, number]
}

function medianMs(us: readonly number[]): number {
  return us.toSorted((a, b) => a - b)[us.length >> 1]! / 1000
}
