// Rule 39: a team fills each limit of a small server until it refuses. No process is killed, the edge starts again, and
// all that it has accepted is whole.

import { createHash, randomBytes } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { FaultCode } from '../../base/fault.ts'
import { mib } from '../../config/setting-definition.ts'
import { pageText } from '../harness/visitor.ts'
import { type Fact, Violation } from './model.ts'
import { parentZone } from './network.ts'
import { requireHealth, requireServed } from './served.ts'
import type { Soak } from './soak.ts'
import { away } from './suffer.ts'
import { askEdge, hostOf, type Site } from './team.ts'

interface Addition {
  /** The arguments of `inxt`. */
  readonly words: string
  readonly read: Fact['read']
  readonly expected: string
}

interface Limit {
  /** The size of the first additions, in records or bytes. */
  readonly size: number
  /** The code of a refusal, besides `store/full`. */
  readonly code?: FaultCode
  prepare(soak: Soak, name: string, size: number, app: Site): Addition
}

/** After a refusal, smaller additions fill the rest. */
const shares = [1, 1 / 4, 1 / 16]
const additionsMax = 60
const rowBytes = mib

const limits: Readonly<Record<string, Limit>> = {
  zone: {
    size: 32_000,
    code: 'bytes/too-large',
    prepare(soak, name, count) {
      const domain = `${name}.${parentZone}`
      const records = Array.from({ length: count }, (_, i) => `h${i} 60 A 198.51.100.1\n`)
      return {
        words: `domain add ${domain} ${write(soak, `${name}.zone`, records.join(''))}`,
        read: address => askEdge(address, `h${count - 1}.${domain}`, 'A'),
        expected: '198.51.100.1',
      }
    },
  },
  value: {
    size: 16 * mib,
    code: 'function/limited',
    prepare: (soak, name, bytes, app) => ({
      ...randomFile(soak, name, bytes, hostOf(app), `/state?value=${name}`),
      words: `kv put ${name} ${app.name} <${name}`,
    }),
  },
  row: {
    size: 64 * rowBytes,
    code: 'input/invalid',
    prepare(soak, name, bytes, app) {
      const count = bytes / rowBytes
      const sql = `WITH RECURSIVE n (i) AS (VALUES (1) UNION ALL SELECT i + 1 FROM n WHERE i < ${count})
        INSERT INTO notes SELECT '${name}-' || i, '${name}', randomblob(${rowBytes}) FROM n`
      return {
        words: `db query - ${app.name} --database main <${write(soak, name, sql)}`,
        read: address => readPage(soak, address, hostOf(app), `/state?row=${name}-${count}`),
        expected: digestOf(name),
      }
    },
  },
  object: {
    size: 128 * mib,
    prepare: (soak, name, bytes, app) => ({
      ...randomFile(soak, name, bytes, hostOf(app), `/object?${name}`),
      words: `bucket put files/${name} ./${name} ${app.name}`,
    }),
  },
  site: {
    size: 128 * mib,
    prepare(soak, name, bytes) {
      write(soak, `${name}/index.html`, name)
      return {
        ...randomFile(soak, `${name}/film.mp4`, bytes, hostOf({ name }), '/film.mp4'),
        words: `publish ./${name} ${name}`,
      }
    },
  },
}

/** Call it at the end of a run, because nothing is freed. */
export async function fillLimits(soak: Soak): Promise<void> {
  const { edges } = soak.network
  const requireWhole = async (): Promise<void> => {
    await requireHealth(edges, ['limit', 'space'])
    await requireServed(edges, [...soak.team.facts.values()], 39).catch(soak.report)
    const short = edges.find(({ memory }) => memory!.outOfMemoryKills > 0)
    soak.log(
      `the full edges use ${edges.map(({ memory }) => Math.round(memory!.usedBytes / mib))} MiB of memory`,
    )
    if (short) throw new Violation(39, `a process of ${short} was killed for lack of memory`)
  }
  for (const kind of Object.keys(limits)) {
    const { size } = soak.team.facts
    for (const share of shares) await fill(soak, kind, share)
    if (soak.team.facts.size === size) soak.report(new Violation(39, `no ${kind} was accepted`))
  }
  await requireWhole()
  for (const how of ['SIGTERM', 'SIGKILL'] as const) {
    soak.log(`the full edges get ${how}, and start`)
    const end = soak.troubles.begin(away(...edges))
    await Promise.all(edges.map(edge => edge.stopEdge(how).then(() => edge.startEdge())))
    await Promise.all(edges.map(edge => edge.untilReady()))
    end()
    await requireWhole()
  }
  for (const edge of edges) await soak.on(edge, `edge backup /usr/local/soak/${edge}.tar.gz`)
  await requireWhole()
}

async function fill(soak: Soak, kind: string, share: number): Promise<void> {
  const { team } = soak
  const { size, code = 'store/full', prepare } = limits[kind]!
  for (let i = 0; i < additionsMax; i++) {
    const name = soak.unique(kind)
    const { words, read, expected } = prepare(soak, name, share * size, team.sitesOf('app')[0]!)
    const { result } = await soak.as(team.administrators[0]!, words, { expected: ['store/full', code] })
    await soak.network.laptop.run(`rm -rf ${name}`)
    if (result !== 'confirmed') return
    await team.fact(name, read).change(expected, async () => ({ result }))
    soak.count(`${kind}s that fill a limit`)
  }
  throw new Violation(39, `no limit has refused ${additionsMax} ${kind}s`)
}

/** Returns the path on the laptop. */
function write({ network }: Soak, path: string, text: string): string {
  const file = join(network.laptop.mountPoint, 'home', path)
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, text)
  return `./${path}`
}

const digestOf = (data: string | Buffer): string => createHash('sha256').update(data).digest('hex')

/** Writes a file, which visitors will find at this host and path. */
function randomFile(soak: Soak, file: string, bytes: number, host: string, path: string) {
  const text = randomBytes(0.75 * bytes).toString('base64')
  write(soak, file, text)
  return { read: (address: string) => readPage(soak, address, host, path), expected: digestOf(text) }
}

async function readPage({ browser }: Soak, address: string, host: string, path: string): Promise<string> {
  const page = await browser.load(address, host, path)
  return page.status === 200 ? digestOf(page.body) : pageText(page)
}
