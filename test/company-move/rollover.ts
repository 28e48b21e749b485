// Replaces the keys of a zone that the team keeps, with a registry that follows its CDS records.

import assert from 'node:assert/strict'
import { readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ttlS } from '../e2e/dns-lab.ts'
import { until } from '../harness/processes.ts'
import type { Internet } from './internet.ts'
import { serverAddresses } from './servers.ts'

const [server] = serverAddresses

/** Fits the waiting times to the caches of the lab. No key stays on the machine. */
export async function shortenRollovers(internet: Internet, zone: string): Promise<void> {
  await internet.type(`inxt domain dns sign ${zone} --from-team`)
  const folder = join(internet.namespace.folder, 'first', 'inxt', 'zones', zone)
  const file = join(folder, (await readdir(folder)).find(name => name.endsWith('keyring.json'))!)
  const timing = { dnskeyTtlS: ttlS, zoneTtlMaxS: ttlS, dsTtlS: ttlS, propagationS: 3, parentPropagationS: 3 }
  await writeFile(file, JSON.stringify({ ...JSON.parse(await readFile(file, 'utf8')), timing }))
  await internet.type(`inxt domain dns sign ${zone} --to-team`)
  await rm(folder, { recursive: true, force: true })
}

export async function servedKeys(internet: Internet, zone: string): Promise<string[]> {
  return (await internet.dig(server, '+short', zone, 'DNSKEY')).trim().split('\n').sort()
}

/** Resolves when the old key is no longer published. */
export async function rollKey(internet: Internet, zone: string, role: 'zsk' | 'ksk'): Promise<void> {
  const flags = role === 'zsk' ? '256 ' : '257 '
  const keys = async () => (await servedKeys(internet, zone)).filter(key => key.startsWith(flags))
  const [old] = await keys()
  assert.ok(old, `${zone} has no ${role}`)
  console.log(await internet.type(`inxt domain dns sign ${zone} --roll ${role}`))
  let failure: unknown
  await until(`the old ${role} of ${zone} is gone`, 120_000, async () => {
    // `until` would repeat a failed command.
    await takeStep(internet, zone).catch(error => (failure = error))
    return failure !== undefined || !(await keys()).includes(old) || undefined
  })
  assert.ifError(failure)
  assert.equal((await keys()).length, 1)
}

async function takeStep(internet: Internet, zone: string): Promise<void> {
  await internet.type(`inxt domain dns sign ${zone}`)
  const cds = await internet.dig(server, '+noall', '+answer', '+nottlid', zone, 'CDS')
  assert.match(cds, /\sCDS\s/)
  await internet.register({ [zone]: { ds: [cds.replaceAll('CDS', 'DS')] } })
}
