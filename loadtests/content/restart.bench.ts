// How long an edge takes to serve again after a restart, with many names on the chain and many blocks on its disk.
//
//     npm run bench -- restart [--names 100000] [--gb 10]
//
// A devnet with one edge on this machine. While the edge is stopped, the names are written to the chain in the name of
// the registrar's contract, so that nobody pays for them; all of them point to a small site. Others have the blocks.
// The first start reads the names from the chain, and later ones from the edge's own file.

import { randomBytes } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { delay } from '../../base/io/clock.ts'
import { type Devnet, onDevnet, startInxt } from '../../test/harness/launcher.ts'
import { inxt, outputOf } from '../../test/harness/processes.ts'
import { loadPage, stubResolver } from '../../test/harness/visitor.ts'
import { registerNames } from '../register-names.ts'

const { values } = parseArgs({
  options: { names: { type: 'string', default: '100000' }, gb: { type: 'string', default: '10' } },
})
const names = Number(values.names)
const gigabytes = Number(values.gb)
const starts = 4
const fileBytes = 100_000_000
const chainPort = 8593
/** An edge accepts sites of 4 GiB. */
const filesPerSite = 40
const deadlineMs = 300_000

async function publish({ folder }: Devnet, name: string, fileCount: number, bytes: number): Promise<string> {
  const site = join(folder, 'sites', name)
  mkdirSync(site, { recursive: true })
  writeFileSync(join(site, 'index.html'), '<!doctype html>\n<title>Page</title>\n')
  for (let i = 0; i < fileCount; i++) writeFileSync(join(site, `${i}.bin`), randomBytes(bytes))
  const words = ['publish', site, name, '--data', folder, '--json']
  return JSON.parse(outputOf(await inxt(words, { timeoutMs: 0 }))).root
}

const dnsPort = 5393

async function hasName(address: string, name: string): Promise<boolean> {
  const resolver = stubResolver([`${address}:${dnsPort}`], { timeout: 200, tries: 1 })
  return resolver.resolveTxt(`_dnslink.${name}.inxt`).then(
    () => true,
    () => false,
  )
}

async function hasPage(address: string, port: number, name: string): Promise<boolean> {
  return (await loadPage({ address, port, host: `${name}.inxt` }).catch(() => undefined))?.status === 200
}

/** Returns the time since `startedAt` when `check` succeeds. */
async function secondsUntil(startedAt: number, check: () => Promise<boolean>): Promise<string> {
  while (!(await check())) {
    if (performance.now() - startedAt > deadlineMs) throw new Error('the edge did not answer')
    await delay(20)
  }
  return ((performance.now() - startedAt) / 1000).toFixed(2)
}

async function measure(devnet: Devnet): Promise<void> {
  const cid = await publish(devnet, 'small', 1, 1000)
  let startedAt = performance.now()
  const fileCount = Math.ceil((gigabytes * 1e9) / fileBytes)
  for (let done = 0; done < fileCount; done += filesPerSite)
    await publish(devnet, `large-${done}`, Math.min(filesPerSite, fileCount - done), fileBytes)
  console.log(
    `  ${gigabytes} GB written and published in ${((performance.now() - startedAt) / 1000).toFixed(0)} s`,
  )
  const { address, httpPort, pid } = devnet.edges[0]!
  process.kill(pid, 'SIGTERM')
  await secondsUntil(performance.now(), async () => !(await hasPage(address, httpPort, 'small')))
  // EIP-1577: the code of IPFS before the CID.
  const labels = Array.from({ length: names }, (_, i) => ({ label: `site-${i}`, root: cid }))
  await registerNames(devnet.folder, chainPort, labels)
  const folder = join(devnet.folder, 'edge-1')
  const configFile = join(folder, 'edge.json')
  for (let i = 0; i < starts; i++) {
    startedAt = performance.now()
    const edge = startInxt(['edge', '--preset', 'devnet', '--data', folder, '--config', configFile])
    const [dns, page] = await Promise.all([
      secondsUntil(startedAt, () => hasName(address, `site-${names - 1}`)),
      secondsUntil(startedAt, () => hasPage(address, httpPort, 'small')),
    ])
    const before = i === 0 ? `, with ${names} new names` : ''
    console.log(`  start ${i + 1}${before}: DNS after ${dns} s, pages after ${page} s`)
    await edge.stop()
  }
}

const ports = ['--dns-port', `${dnsPort}`, '--http-port', '8093', '--overlay-port', '4094']
await onDevnet(['--edges', '1', '--network', '80', ...ports, '--chain-port', `${chainPort}`], measure)
