// What one dynamic update costs an edge in a signed zone of 100, 15,000 and 100,000 records.
//
//   npm run bench -- zone-updates
//
// An update is drafted, signed, verified, written to disk and put into the zone. Then the new name and a missing one
// are answered with signatures. A turn is the CPU time of the thread between two turns of its event loop, so other
// processes do not count.

import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { Wallet } from 'ethers'
import { DamagedFiles } from '../../../base/io/damaged-files.ts'
import { silentLog } from '../../../base/io/log.ts'
import { realClockHistory } from '../../../base/io/real-clock-history.ts'
import { createMeter } from '../../../base/meter.ts'
import { runToEnd } from '../../../base/work-in-steps.ts'
import { settingsFrom } from '../../../config/merge-settings.ts'
import { beginZone } from '../../../resolver/changes/begin-zone.ts'
import {
  type BuildOptions,
  type BuiltZone,
  buildServedZone,
} from '../../../resolver/changes/build-served-zone.ts'
import { type Author, dnskeyText, keyAuthor } from '../../../resolver/changes/change-key.ts'
import { Draft } from '../../../resolver/changes/draft.ts'
import type { Surroundings } from '../../../resolver/changes/surroundings.ts'
import { signingKey } from '../../../resolver/dnssec/dnskey.ts'
import { createOnlineSigner, defaultOnlineOptions } from '../../../resolver/dnssec/online-signer.ts'
import { classes, types } from '../../../resolver/wire/codes.ts'
import { parseName } from '../../../resolver/wire/name.ts'
import { createZoneLookup } from '../../../resolver/zone/look-up-name.ts'
import { ChangeLogs } from '../../../services/domains/change-logs.ts'

const updates = 200
const wallet = new Wallet(`0x${'11'.repeat(32)}`)
const owner: Author = { by: 'owner', sign: text => wallet.signMessage(text) }
const secret = new Uint8Array(32).fill(7)
const claimant = { domain: 'example.com', owner: wallet.address.toLowerCase() }
const zoneKey = signingKey(parseName(claimant.domain), false, 13, secret)
const signer = createOnlineSigner({ ...defaultOnlineOptions, keys: [zoneKey] })
const entries = [{ ttlS: 300, data: '192.0.2.1' }]
const around: Surroundings = {
  site: 'shop',
  sites: { shop: 'bafy' },
  hosts: [{ name: parseName('ns1.example.com'), addresses: ['192.0.2.53'] }],
  hostsTtlS: 3600,
  edges: [{ ipv4: '192.0.2.53', httpsPort: 443 }],
  addressTtlS: 30,
  alpn: ['h2'],
  aliases: {},
  serialOffset: 0,
}
const options: BuildOptions = {
  names: { site: () => undefined, serial: () => 1 },
  knowledge: { healthy: servers => servers, rttMs: () => undefined },
  signerFor: () => signer,
  nowS: () => Math.floor(Date.now() / 1000),
}

const msOf = ({ user, system }: NodeJS.CpuUsage): number => (user + system) / 1000

async function longestTurnMs(work: () => Promise<unknown>): Promise<number> {
  let longest = 0
  let isOver = false
  const watching = (async () => {
    while (!isOver) {
      const before = process.threadCpuUsage()
      await setImmediate()
      longest = Math.max(longest, msOf(process.threadCpuUsage(before)))
    }
  })()
  await work().finally(() => (isOver = true))
  await watching
  return longest
}

async function importOf(logs: ChangeLogs, records: number) {
  const draft = new Draft(logs.get(claimant))
  beginZone(draft)
  for (let i = 0; i < records; i++) draft.replace({ name: `host-${i}.office`, type: 'A', entries })
  draft.extras.signing = { ttlS: 60, keys: [dnskeyText(zoneKey)], otherKeys: [], signatures: [], secrets: [] }
  draft.extras.grant = { id: keyAuthor(secret).by, name: 'tool', names: ['*'], types: ['*'], boxes: [] }
  const bodies = runToEnd(draft.bodies({ author: owner, note: 'import', date: Date.now() }))
  return Promise.all(bodies.map(body => draft.signBody(body, owner)))
}

async function measure(records: number, folder: string): Promise<string[]> {
  const context = {
    settings: settingsFrom([]),
    folder,
    log: silentLog,
    meter: createMeter(),
    date: Date.now,
    clockHistory: realClockHistory,
  }
  const open = () =>
    ChangeLogs.open({
      ...context,
      damage: DamagedFiles.ofCaches(context.log),
      network: 'bench',
      standingOf: () => 'served',
    })
  const logs = await open()
  let built: BuiltZone | undefined
  logs.onChange(() => {
    const log = logs.get(claimant)
    if (log.hasZone) built = buildServedZone(log, around, options, built?.content)
  })
  const parts = await importOf(logs, records)
  const importMs = await longestTurnMs(async () => {
    for (const part of parts) await logs.add(claimant, [], part)
  })
  let count = 0
  const update = async (): Promise<void> => {
    for (let i = 0; i < updates; i++) {
      const name = `host-${(++count * 7919) % records}-${count}.office`
      const draft = new Draft(logs.get(claimant))
      draft.add(name, 'A', entries[0]!)
      const change = await draft.sign({ author: keyAuthor(secret), note: 'update', date: Date.now() })
      await logs.add(claimant, [], change!.signed)
      const lookUp = createZoneLookup([built!.zone])
      const ask = (host: string) =>
        lookUp({ name: parseName(`${host}.example.com`), type: types.A, class: classes.IN }, true)
      assert.deepEqual([ask(name).kind, ask(`x.${name}`).kind], ['answer', 'nxdomain'])
    }
  }
  await update()
  const before = process.cpuUsage()
  await update()
  const cpuMs = msOf(process.cpuUsage(before)) / updates
  const times = [cpuMs, await longestTurnMs(update), importMs, await longestTurnMs(open)]
  return [
    `${records}`,
    ...times.map(ms => `${ms.toFixed(1)} ms`),
    `${(logs.get(claimant).bytes / 2 ** 20).toFixed(1)} MiB`,
  ]
}

const print = (cells: readonly string[]): void => console.log(cells.map(cell => cell.padStart(17)).join(''))
print(['records', 'CPU, one update', 'longest turn', 'turn of import', 'turn of a start', 'size of the log'])
for (const records of [100, 15_000, 100_000]) {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-bench-'))
  print(await measure(records, folder).finally(() => rm(folder, { recursive: true })))
}
