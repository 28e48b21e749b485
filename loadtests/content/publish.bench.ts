// Time of `inxt publish`, from the first read to the answer of every edge.
//
//     npm run bench -- publish [--files 20000] [--json]
//
// A devnet of five edges on this machine, so they and the chain use the same cores. The name is registered before,
// because that waits for blocks of the chain. The files are in folders of 100, and all in one; another site has 100
// files of 100 kB. Other load makes everything slower, so the CPU time of the command and of all edges is
// measured as well (on Linux).

import { randomBytes } from 'node:crypto'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { delay } from '../../base/io/clock.ts'
import { type Devnet, onDevnet, runInxt } from '../../test/harness/launcher.ts'
import { outputOf } from '../../test/harness/processes.ts'

const { values } = parseArgs({
  options: { files: { type: 'string', default: '5000' }, json: { type: 'boolean', default: false } },
})
const files = Number(values.files)
const fileBytes = 6000
/** Clock ticks of `/proc`. */
const ticksPerS = 100

interface Figures {
  readonly step: string
  readonly s: number
  readonly commandCpuS: number
  readonly edgesCpuS: number
}

/** CPU time of a process in seconds, or of its children that have ended. 0 where there is no `/proc`. */
function cpuTimeS(pid: number | 'self', whose: 'own' | 'children'): number {
  try {
    const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ').at(-1)!.split(' ').map(Number)
    const [user, system] = whose === 'own' ? fields.slice(11, 13) : fields.slice(13, 15)
    return (user! + system!) / ticksPerS
  } catch {
    return 0
  }
}

const settledMs = 4000

/** Edges make further copies after a publication has ended. Returns when they store nothing new for a while. */
async function copiesAreMade({ edges }: Devnet): Promise<void> {
  const storedBytes = async (): Promise<string> => {
    const statuses = edges.map(async ({ address, httpPort }) => {
      const response = await fetch(`http://${address}:${httpPort}/inxt/status`)
      return ((await response.json()) as { content: { bytes: number } }).content.bytes
    })
    return (await Promise.all(statuses)).join()
  }
  for (let before = ''; ; ) {
    const now = await storedBytes()
    if (now === before) return
    before = now
    await delay(settledMs)
  }
}

async function publish(
  { folder, edges }: Devnet,
  site: string,
  name: string,
  step: string,
): Promise<Figures> {
  const edgesS = (): number => edges.reduce((sum, { pid }) => sum + cpuTimeS(pid, 'own'), 0)
  const [startedAt, commandBefore, edgesBefore] = [performance.now(), cpuTimeS('self', 'children'), edgesS()]
  outputOf(
    await runInxt(['publish', site, name, '--data', folder, '--json'], {
      home: join(folder, 'home'),
      timeoutMs: 0,
    }),
  )
  const rounded = (seconds: number): number => Math.round(100 * seconds) / 100
  return {
    step: `${name}: ${step}`,
    s: rounded((performance.now() - startedAt) / 1000),
    commandCpuS: rounded(cpuTimeS('self', 'children') - commandBefore),
    edgesCpuS: rounded(edgesS() - edgesBefore),
  }
}

const page = (bytes: number): string =>
  `<!doctype html>\n<pre>${randomBytes((bytes * 3) / 4).toString('base64')}\n`

async function measure(devnet: Devnet): Promise<void> {
  const figures: Figures[] = []
  const sites = [
    { name: `in-folders-of-100`, count: files, perFolder: 100, bytes: fileBytes },
    { name: `in-one-folder`, count: files, perFolder: files, bytes: fileBytes },
    { name: 'of-10-mb', count: 100, perFolder: 100, bytes: 100_000 },
  ]
  for (const { name, count, perFolder, bytes } of sites) {
    const site = join(devnet.folder, 'sites', name)
    mkdirSync(site, { recursive: true })
    writeFileSync(join(site, 'index.html'), 'first')
    await publish(devnet, site, name, 'registration')
    for (let i = 0; i < count; i++) {
      const part = join(site, `part-${Math.floor(i / perFolder)}`)
      mkdirSync(part, { recursive: true })
      writeFileSync(join(part, `page-${i}.html`), page(bytes))
    }
    figures.push(await publish(devnet, site, name, `all ${count} files`))
    await copiesAreMade(devnet)
    writeFileSync(join(site, 'part-0', 'page-1.html'), page(bytes))
    figures.push(await publish(devnet, site, name, 'one changed file'))
    await copiesAreMade(devnet)
    figures.push(await publish(devnet, site, name, 'no change'))
  }
  if (values.json) console.log(JSON.stringify(figures))
  else console.table(figures)
}

const ports = ['--dns-port', '5392', '--http-port', '8092', '--overlay-port', '4093', '--chain-port', '8592']
await onDevnet(['--edges', '5', '--network', '79', ...ports], measure)
