// The fault that damages or deletes files, and its rule: damaged is not empty. An edge serves what was confirmed, or
// fails and reports it. Other edges repair it by themselves. On an only server, `inxt edge repair` takes the data from
// a backup.

import { globSync } from 'node:fs'
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { damageFile, damageKinds } from '../../base/io/testing-damage.ts'
import type { CheckResult } from '../../client/checks/check-result.ts'
import { until } from '../harness/processes.ts'
import { backUp } from './actions.ts'
import type { Host } from './host.ts'
import { Violation } from './model.ts'
import type { Soak, Steps } from './soak.ts'
import { alone, away } from './suffer.ts'
import { absence } from './troubles.ts'

const rule = 10
const patterns = [
  'stores.sqlite',
  'values.sqlite',
  'domains/*.json',
  'statements/versions.json',
  'statements/*.json',
  'objects/*.json',
  '{tenures.json,chain/role.json}',
  'chain/blocks',
  '{sites.json,versions.json,registry.bin,usage.sqlite,round-trips.json,page-notices.json}',
  'allowance.json',
  'inxt-response-cache/*/responses/*',
  '{inxt-response-cache/*/purges.json,blocks/half/response-cache.json}',
]
/** Files and folders whose deletion an edge must report, or repair from other edges. */
const deletable = [
  'stores.sqlite',
  'values.sqlite',
  'domains/*.json',
  'statements/versions.json',
  'statements/rules.json*',
]
/** Only a backup is sure to have all their files: other edges may have released a version or a secret. */
const deletableFolders = ['domains', 'blocks']

export const damageFaults: Steps = {
  'damaged files': alone(4, soak => harmFiles(soak, damageSome)),
  'deleted files': alone(3, soak => harmFiles(soak, deleteSome)),
  'crash with damaged files': alone(2, crashWithDamage),
  'mistyped setting': alone(2, restartWithTypo),
}

/** Only a crash leaves `recent-failures` behind, and only an upgrade writes kept-defaults.json. */
async function crashWithDamage(soak: Soak): Promise<void> {
  const server = soak.pick(soak.network.edges)!
  const data = join(server.mountPoint, 'inxt')
  const end = soak.troubles.begin(away(server))
  await server.stopEdge('SIGKILL')
  for (const file of ['kept-defaults.json', 'kept-defaults.json.mirror'])
    await writeFile(join(data, file), '{}\n')
  for (const file of globSync('{recent-failures,allowance.json,kept-defaults.json}', { cwd: data }).sort()) {
    const kind = soak.pick(damageKinds)!
    soak.log(`${file} of ${server} has ${kind} after a crash`)
    await damageFile(join(data, file), kind)
  }
  await server.startEdge()
  await soak.untilAnswering([server])
  await soak.work()
  end()
}

async function restartWithTypo(soak: Soak): Promise<void> {
  const server = soak.pick(soak.network.edges)!
  const end = soak.troubles.begin(away(server))
  await server.stopEdge('SIGTERM')
  const correct = server.mistypeSetting()
  await server.startEdge()
  await soak.untilAnswering([server])
  correct()
  await until(`${server} reports its mistyped setting (rule 31)`, 60_000, async () => {
    const { stdout } = await server.run('NODE_EXTRA_CA_CERTS=/usr/local/issuer.pem inxt doctor --json')
    return stdout.includes('the settings are not applied') || undefined
  })
  await soak.work()
  await server.stopEdge('SIGTERM')
  await server.startEdge()
  await soak.untilAnswering([server])
  end()
}

/** Returns whether the edge must report damage. A changed byte may hit an unused page or a mirrored file. */
type Harm = (soak: Soak, server: Host, data: string) => Promise<boolean>

async function harmFiles(soak: Soak, harm: Harm): Promise<void> {
  const server = soak.pick(soak.network.edges)!
  const isOnly = soak.network.edges.length === 1
  for (const change of ['change a secret', 'change a value', 'change a record', 'change a zone', 'preview'])
    await soak.act(change)
  const end = soak.troubles.begin({ codes: [...absence, 'state/broken'], hosts: [server] })
  await server.stopEdge('SIGTERM')
  if (isOnly) await backUp(soak, server)
  const mustReport = await harm(soak, server, join(server.mountPoint, 'inxt'))
  await server.startEdge()
  await soak.untilAnswering([server])
  for (const fact of soak.team.facts.values()) fact.isTouched = true
  await (isOnly ? repairOnlyServer(soak, server, mustReport) : soak.work())
  end()
}

async function damageSome(soak: Soak, server: Host, data: string): Promise<boolean> {
  for (const pattern of patterns) {
    const file = soak.pick(globSync(pattern, { cwd: data }).sort())
    if (file === undefined || soak.chance(0.4)) continue
    const [kind, share] = [soak.pick(damageKinds)!, soak.pick([0, 0.1, 0.3, 0.5, 0.7, 0.9])!]
    soak.log(`${file} of ${server} has ${kind} at ${share}`)
    await damageFile(join(data, file), kind, share)
  }
  return false
}

async function deleteSome(soak: Soak, server: Host, data: string): Promise<boolean> {
  const isOnly = soak.network.edges.length === 1
  const possible = [...deletable, 'chain/blocks', ...(isOnly ? deletableFolders : [])]
  const chosen = [soak.pick(possible)!, ...possible.filter(() => soak.chance(0.3))]
  const files = globSync(chosen, { cwd: data }).sort()
  for (const file of files) {
    soak.log(`${file} of ${server} is deleted`)
    await rm(join(data, file), { recursive: true, force: true })
  }
  // The edge rebuilds the chain's file from its database.
  return files.some(file => file !== 'chain/blocks')
}

async function repairOnlyServer(soak: Soak, server: Host, mustReport: boolean): Promise<void> {
  for (const fact of soak.team.facts.values()) {
    const found = await fact.read(server.address).catch(() => undefined)
    if (found !== undefined && !fact.possible.has(found) && !/^status 5/.test(found))
      throw new Violation(rule, `${server} serves ${found} for ${fact.name} from a damaged folder`)
  }
  // Without a report, the next check requires that nothing is lost.
  const listed = await server.run('inxt edge repair --json')
  if (listed.code === 0 && mustReport) throw new Violation(rule, `${server} has not noticed a deletion`)
  if (listed.code === 0) return
  const { remaining }: { remaining: { file: string }[] } = JSON.parse(listed.stdout)
  await requireDamageReport(server, 'doctor', ({ checks = [] }) =>
    checks.some(({ name }) => name === 'damage'),
  )
  await requireDamageReport(server, `edge backup ${soak.backups.get(server)}`, ({ lost = [] }) =>
    remaining.some(({ file }) => `${lost}`.includes(file)),
  )
  await server.stopEdge('SIGTERM')
  const { code, stdout, stderr } = await server.run(
    `inxt edge repair --from ${soak.backups.get(server)} --yes`,
  )
  if (code !== 0) throw new Violation(rule, `the repair failed: ${stdout}${stderr}`)
  await server.startEdge()
  soak.count('repairs from a backup')
}

async function requireDamageReport(
  server: Host,
  words: string,
  namesDamage: (json: { checks?: CheckResult[]; lost?: string[] }) => boolean,
): Promise<void> {
  const { code, stdout, stderr } = await server.run(
    `NODE_EXTRA_CA_CERTS=/usr/local/issuer.pem inxt ${words} --json`,
  )
  const json = stdout.startsWith('{') ? JSON.parse(stdout) : {}
  if (code === 0 || !(json.error?.code === 'state/broken' || namesDamage(json)))
    throw new Violation(rule, `\`inxt ${words}\` does not report the damage: ${stdout}${stderr}`)
}
