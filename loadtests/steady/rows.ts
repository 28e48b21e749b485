// The kinds of work during which the waits of visitors are measured.

import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { globalAgent } from 'node:http'
import { join } from 'node:path'
import { delay } from '../../base/io/clock.ts'
import { queryDns } from '../../resolver/io/dns-client.ts'
import { types } from '../../resolver/wire/codes.ts'
import { loadPage } from '../../test/harness/visitor.ts'
import { cpuTimeUs } from '../server-process.ts'
import { type PrivateNetwork, rootAddress, until } from './private-network.ts'
import { nowUs, type Target } from './probe.ts'
import { registerMany } from './register-many.ts'

/** May return extra figures. `endUs` marks the end of the work if the function kept waiting afterwards. */
type Work = () => Promise<Readonly<Record<string, number>> | undefined>

export interface Row {
  readonly name: string
  readonly meanwhile: string
  /** What this does before it returns the work is not measured. */
  readonly prepare: (network: PrivateNetwork) => Promise<Work>
  readonly zone?: Target['zone']
}

export const probedSite = 'probed'
const domain = 'large.test'

/** Later rows use what the earlier ones have stored. */
export function rowsOf({ records, sites }: { readonly records: number; readonly sites: number }): Row[] {
  const row = (name: string, meanwhile: string, prepare: Row['prepare']): Row => ({
    name,
    meanwhile,
    prepare,
  })
  return [
    row('nothing', 'nothing', nothing),
    row('pages', 'new one-page sites', newPages),
    row('file', 'a file of 400 MB is published', network => publication(network, 'file', largeFile(400))),
    row('files', '10,000 files are published', network => publication(network, 'files', pages(10_000))),
    row('replication', '100 MB and 5,000 files come from another edge', replication),
    row('values', '18 values of 25 MiB are stored', largeValues),
    row('rest', 'a minute without work, in which memory is released', rest),
    {
      ...row('zone', `a signed zone of ${records} records is imported and changed`, one =>
        zone(one, records),
      ),
      zone: { domain, hosts: records },
    },
    row('backup', 'a backup of the edge', backup),
    row('join', 'a fourth edge joins and fetches its sites', joining),
    row('list', `${sites} sites are listed`, network => list(network, sites)),
    row('compression', '100 new scripts of 300 kB are read with Brotli', compression),
    row('scrub', 'stored blocks are checked at 8 MiB a second', scrub),
  ]
}

type Files = Iterable<readonly [string, string | Uint8Array]>

function* largeFile(megabytes: number): Files {
  yield ['large.bin', randomBytes(megabytes * 1e6)]
}

function* pages(count: number): Files {
  for (let i = 0; i < count; i++)
    yield [`part-${Math.floor(i / 100)}/page-${i}.html`, `<pre>${randomBytes(4500).toString('base64')}`]
}

const secondsSince = (startedAt: number): number => Math.round((performance.now() - startedAt) / 10) / 100

async function nothing(network: PrivateNetwork): Promise<Work> {
  await network.settle()
  return async () => void (await delay(5000))
}

/** The cost of a site is measured before the probe starts, whose answers would take more CPU time than the site. */
async function newPages(network: PrivateNetwork): Promise<Work> {
  const count = 10
  const publishAll = async (prefix: string): Promise<void> => {
    for (let i = 0; i < count; i++) await network.publishPage(`${prefix}-${i}`)
  }
  const each = (total: number): number => Math.round((100 * total) / count) / 100
  await network.publishPage('page-first')
  await network.settle()
  const startedAt = performance.now()
  const usedUs = cpuTimeUs(network.sequencer)
  await publishAll('timed')
  const siteS = each(secondsSince(startedAt))
  const siteCpuS = each((cpuTimeUs(network.sequencer) - usedUs) / 1e6)
  return async () => {
    await publishAll('page')
    return { siteS, siteCpuS }
  }
}

/** The work includes the copies that the other edges fetch afterwards. */
async function publication(network: PrivateNetwork, name: string, files: Files): Promise<Work> {
  const folder = network.writeSite(name, files)
  return async () => {
    const startedAt = performance.now()
    const { uploadedTo } = await network.command<{ uploadedTo: string }>('publish', folder, name)
    const publishS = secondsSince(startedAt)
    if (uploadedTo !== network.target(name).address) throw new Error(`The upload went to ${uploadedTo}.`)
    return { publishS, endUs: await network.settle() }
  }
}

async function replication(network: PrivateNetwork): Promise<Work> {
  const folder = network.writeSite('copied', [...largeFile(100), ...pages(5000)])
  const { address } = network.target('copied')
  return async () => {
    const { root, uploadedTo } = await network.publishElsewhere(folder, 'copied')
    if (uploadedTo === address) throw new Error('The upload went to the sequencer.')
    await until('the sequencer has its copy', async () =>
      (await network.status()).content.holds.includes(root),
    )
    return { endUs: await network.settle() }
  }
}

async function largeValues(network: PrivateNetwork): Promise<Work> {
  const value = randomBytes(25 * 2 ** 20)
  await network.publishPage('values')
  return async () => {
    for (let i = 0; i < 18; i++) await network.putValue('values', `value-${i}`, value)
    return undefined
  }
}

async function rest(network: PrivateNetwork): Promise<Work> {
  return async () => {
    const beforeMib = network.memoryMib('VmRSS')
    await delay(60_000)
    return { beforeMib, residentMib: network.memoryMib('VmRSS') }
  }
}

/** The root server needs port 53, and so the rights of root. */
async function zone(network: PrivateNetwork, records: number): Promise<Work> {
  const claim = ['domain', 'claim', domain, probedSite, '--yes']
  const { servers } = await network.command<{ servers: { host: string; addresses: string[] }[] }>(...claim)
  const zoneFile = (name: string, lines: readonly string[]): string => {
    const file = join(network.folder, `${name}.zone`)
    const head = ['$TTL 300', '@ SOA ns.test. hostmaster.test. 1 3600 600 1209600 60', '@ NS ns.test.']
    writeFileSync(file, [...head, ...lines, ''].join('\n'))
    return file
  }
  const cut = servers.flatMap(({ host, addresses }) => [
    `${domain}. NS ${host}.`,
    `${host}. A ${addresses[0]}`,
  ])
  const root = zoneFile('root', [`ns.test. A ${rootAddress}`, ...cut])
  await network.startServer(['serve', 'dns', `.=${root}`, '--dns', `${rootAddress}:53`], /127\.0\.96\.53/)
  const { address: server, dnsPort: port } = network.target(probedSite)
  const served = (name: string, wanted: number = types.RRSIG): Promise<void> =>
    until(`${name} is served`, async () => {
      const reply = await queryDns({ server, port, name, type: types.A, timeoutMs: 10_000, dnssecOk: true })
      return reply.answers.some(({ type }) => type === wanted)
    })
  await served(domain, types.A)
  const hosts = Array.from({ length: records }, (_, i) => `host-${i} A 198.51.100.${i % 250}`)
  // The first import signs the zone, so that the probe gets signatures from its start.
  await network.command('domain', 'import', domain, zoneFile(domain, hosts.slice(0, 1)))
  await served(`host-0.${domain}`)
  const file = zoneFile(domain, hosts)
  return async () => {
    const startedAt = performance.now()
    await network.command('domain', 'import', domain, file)
    await served(`host-${records - 1}.${domain}`)
    const importS = secondsSince(startedAt)
    const changedAt = performance.now()
    const changes = 5
    for (let i = 0; i < changes; i++) {
      await network.command('domain', 'dns', 'add', domain, `added-${i}`, 'A', '203.0.113.1')
      await served(`added-${i}.${domain}`)
    }
    const changeS = Math.round((100 * secondsSince(changedAt)) / changes) / 100
    const endUs = nowUs()
    // The probe accepts a denial, because it also asks before the import.
    for (let i = 0; i < records; i += 97) await served(`host-${i}.${domain}`)
    return { importS, changeS, endUs }
  }
}

async function compression(network: PrivateNetwork): Promise<Work> {
  const paths = Array.from({ length: 100 }, (_, i) => `script-${i}.js`)
  const line = (): string => `export const value${randomBytes(4).toString('hex')} = compute(document.body)\n`
  const files = paths.map(path => [path, Array.from({ length: 6000 }, line).join('')] as const)
  await network.command('publish', network.writeSite('scripts', files), 'scripts')
  await network.settle()
  const { address, httpPort: port, host } = network.target('scripts')
  return async () => {
    for (const path of [...paths, ...paths]) {
      const headers = { 'accept-encoding': 'br' }
      const { status } = await loadPage({
        address,
        port,
        host,
        path: `/${path}`,
        headers,
        agent: globalAgent,
      })
      if (status !== 200) throw new Error(`${path} has the status ${status}.`)
    }
    // The best compression has begun meanwhile. It goes on with long pauses, until the row `scrub` restarts the edge.
    const endUs = nowUs()
    await delay(4000)
    return { endUs }
  }
}

async function backup(network: PrivateNetwork): Promise<Work> {
  const archive = join(network.folder, 'backup.tar.gz')
  return async () => void (await network.commandOnSequencer('edge', 'backup', archive))
}

async function joining(network: PrivateNetwork): Promise<Work> {
  return async () => {
    await network.addEdge()
    return { endUs: await network.settle() }
  }
}

/** The names are registered with the content of the probed site, which is faster than a publication for each. */
async function list(network: PrivateNetwork, sites: number): Promise<Work> {
  await registerMany(
    probedSite,
    Array.from({ length: sites }, (_, i) => `listed-${i}`),
  )
  await network.settle()
  return async () => {
    const startedAt = performance.now()
    await network.command('sites')
    const listS = secondsSince(startedAt)
    await network.command('sites')
    return { listS }
  }
}

/** A pass over the store begins with the start of the edge, and must outlast the measurement. */
async function scrub(network: PrivateNetwork): Promise<Work> {
  await network.command('publish', network.writeSite('scrubbed', largeFile(300)), 'scrubbed')
  await network.settle()
  await network.restartSequencer('store.scrubBytesPerS=8MiB')
  await network.settle()
  const scrubbed = async (): Promise<number> => (await network.status()).counts['store.scrubbed'] ?? 0
  return async () => {
    const before = await scrubbed()
    await delay(8000)
    const blocks = (await scrubbed()) - before
    if (blocks === 0) throw new Error('No block was checked during the measurement.')
    return { blocks }
  }
}
