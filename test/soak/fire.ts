// Rule 35: the only server is lost, and the team restores it as docs/features/partners-recovery.md says.
// Rule 37: when the old server comes back, it stays out.

import { readFileSync } from 'node:fs'
import { delay } from '../../base/io/clock.ts'
import type { Unpacked } from '../../services/recovery/io/unpack-backup.ts'
import { until } from '../harness/processes.ts'
import { followToHttps, lookUp, resolveAt } from '../harness/visitor.ts'
import { goLive, newVersion, publish } from './actions.ts'
import { probe } from './ended-keys.ts'
import { FollowedZone } from './followed-zone.ts'
import { type Host, isRunning } from './host.ts'
import { absent, type Fact, Violation } from './model.ts'
import { suffix } from './network.ts'
import { covers } from './people.ts'
import { privateKeyOf } from './private-key.ts'
import { ProtectedPage } from './protected-page.ts'
import { updateDelegation } from './servers.ts'
import type { Soak } from './soak.ts'
import { away } from './suffer.ts'
import { hostOf } from './team.ts'

export interface Standby {
  readonly suffix: string
  readonly address: string
  readonly recoveryKey: string
  /** Gives the partner these zones besides the domains. */
  share(...zones: string[]): Promise<void>
}

const promisedMs = 60_000
/** Most of these happen between the backup and the last minute. */
const dayActions = [
  ...['invite', 'link a device', 'make a key', 'change a role', 'revoke a key', 'remove'],
  ...['add a zone', 'use the keys of a zone', 'change a zone', 'change a record', 'connect a domain'],
  ...['publish a new site', 'publish', 'publish', 'roll back', 'add a rule', 'remove a rule'],
  ...['change a secret', 'change a value', 'write a row', 'change an object'],
]
/** The model can lose the results of these: each changes only one fact. */
const lastActions = ['change a record', 'change a zone', 'change a secret', 'write a row']
const isInDailyBackup = ({ name }: Fact): boolean => /^the (value|session|row|object) /.test(name)

export async function burnOnlyServer(soak: Soak, partner: Standby): Promise<void> {
  await using stack = new AsyncDisposableStack()
  await soak.check('some')
  const [zone, page] = [new FollowedZone(soak, stack), new ProtectedPage(soak)]
  const site = soak.team.addSite('files')
  await soak.insist(() => publish(soak, site, soak.team.administrators[0]))
  await zone.add({ host: `a.ns.${partner.suffix}`, addresses: [] })
  await partner.share(zone.name)
  const backup = await backUp(soak, partner)
  // The backup has this zone without keys, and this site without its password and its live version.
  await zone.sign()
  await page.protect(site)
  await soak.insist(() => publish(soak, site, soak.team.administrators[0]))
  const over = new AbortController()
  stack.defer(() => over.abort())
  await Promise.race([zone.watch(over.signal), page.watch(over.signal), live(soak, partner, zone, backup)])
  over.abort()
  await page.requireOpening()
  await partner.share()
  await zone.release()
}

type Backup = Awaited<ReturnType<typeof backUp>>

async function backUp(soak: Soak, partner: Standby) {
  const startedAt = Date.now()
  await soak.insist(() => soak.on(soak.network.sequencer, `edge backup --partner ${partner.suffix}`))
  const versions = new Map(soak.team.sites.map(site => [site, [...site.versions]]))
  return { startedAt, endedAt: Date.now(), versions, values: valuesOf(soak) }
}

/** Returns a function that tells which values a fact may have had at this moment. */
function valuesOf({ team }: Soak): (fact: Fact) => ReadonlySet<string> {
  const values = new Map([...team.facts.values()].map(fact => [fact, fact.possible]))
  return fact => values.get(fact) ?? new Set([absent])
}

async function live(soak: Soak, partner: Standby, zone: FollowedZone, backup: Backup): Promise<void> {
  const { network } = soak
  const [old, server] = [network.sequencer, network.spares.shift()!]
  for (const name of dayActions) if (soak.chance(0.8)) await soak.act(name)
  await delay(promisedMs)
  const end = await burn(soak, zone, backup, server)
  await server.install()
  network.edges = [server]
  network.sequencer = server
  network.leftCount++
  soak.backups.clear()
  await restore(soak, partner, zone, backup)
  end()
  await requireRights(soak)
  await soak.check('all')
  await soak.insist(() => zone.change())
  await zone.requireFollowed()
  await requireStaysOut(soak, old, partner)
  await zone.requireFollowed()
}

/** Cuts the power during the last changes, and tells the model what may be lost. Returns the end of the trouble. */
async function burn(soak: Soak, zone: FollowedZone, backup: Backup, successor: Host): Promise<() => void> {
  const old = soak.network.sequencer
  const moments = [valuesOf(soak)]
  let end = (): void => {}
  do {
    await zone.change()
    moments.push(valuesOf(soak))
    await soak.act(...lastActions)
    moments.push(valuesOf(soak))
  } while (soak.chance(0.5))
  await soak.amid(
    () => (soak.chance(0.5) ? zone.change() : soak.act(...lastActions)),
    async () => {
      soak.log(`${old} burns`)
      end = soak.troubles.begin(away(old, successor))
      await old.cutPower()
    },
  )
  for (const fact of soak.team.facts.values())
    fact.rewind(
      isInDailyBackup(fact)
        ? backup.values(fact)
        : moments.reduce((values, at) => values.union(at(fact)), fact.possible),
    )
  return end
}

async function restore(soak: Soak, partner: Standby, zone: FollowedZone, backup: Backup): Promise<void> {
  const server = soak.network.sequencer
  await server.run(`echo ${partner.recoveryKey} >recovery.key`)
  const report = await soak.insist(() =>
    soak.on<Unpacked>(
      server,
      `edge restore --partner ${partner.suffix} --key recovery.key --original-is-gone`,
    ),
  )
  const { createdAt, stateAt, missingVersions, oldRecords, partnerNotes } = report
  soak.log(JSON.stringify({ createdAt, stateAt, missingVersions, oldRecords, partnerNotes }))
  if (!(Date.parse(createdAt) >= backup.startedAt && Date.parse(createdAt) <= backup.endedAt))
    throw new Violation(
      35,
      `the restore dates the databases ${createdAt}, which is not the time of the backup`,
    )
  if (!oldRecords.some(record => record.startsWith(zone.name)))
    throw new Violation(35, `the restore does not list the SPF record of ${zone.name}`)
  await updateDelegation(soak)
  for (const words of partnerNotes.flatMap(note => /partner take \w+/.exec(note) ?? []))
    await soak.insist(() => soak.on(server, `${words} --yes`))
  await zone.addPrimary()
  await zone.requireFollowed()
  await zone.nameServerInSpf()
  for (const { site, root } of missingVersions) await publishAgain(soak, site, root, backup)
  // Nobody can roll back to the versions between the backup and the live one.
  for (const site of soak.team.sites) {
    const saved = backup.versions.get(site)?.length ?? 0
    site.versions.splice(saved, site.versions.length - saved - 1)
  }
}

async function publishAgain(soak: Soak, name: string, root: string, backup: Backup): Promise<void> {
  const site = soak.team.sites.find(one => one.name === name)
  if (site?.versions.at(-1)?.root !== root || backup.versions.get(site)?.some(one => one.root === root))
    throw new Violation(35, `the restore lacks ${root} of ${name}, which is not live or was in the backup`)
  const { status } = await followToHttps({
    address: soak.network.sequencer.address,
    host: hostOf(site),
    path: '/',
    timeout: 30_000,
  })
  if (status === 200) throw new Violation(35, `${name} is served, although its files are missing`)
  const [version, folder] = newVersion(soak, site)
  const words = `publish ${folder} ${name} --make-public`
  await soak.insist(() => goLive(soak, site, version, words, soak.team.administrators[0]))
}

/** Rule 6 covers those whose rights have ended. */
async function requireRights(soak: Soak): Promise<void> {
  const { team, network } = soak
  for (const actor of [...team.active, ...team.validKeys, ...team.validDevices]) {
    const site = team.sites.find(({ name, versions }) => versions.length > 0 && covers(actor, name))
    if (site === undefined) continue
    const credential = { name: actor.name, privateKey: privateKeyOf(soak, actor), site: site.name }
    const answer = await probe(network.sequencer, credential)
    if (answer !== 'accepted') throw new Violation(35, `${actor.name} has lost its rights: ${answer}`)
  }
  // A laptop learns of the new server when it is used.
  for (const member of [...team.active, ...team.validDevices])
    await soak.insist(() => soak.as(member, 'sites'))
  await soak.act('try a change without the right')
}

async function requireStaysOut(soak: Soak, old: Host, partner: Standby): Promise<void> {
  const { network, team } = soak
  const { address } = network.sequencer
  soak.log(`${old} is switched on again`)
  await old.boot()
  let hasAnswered = false
  await until(`the edge of ${old} stops`, promisedMs, async () => {
    hasAnswered ||= (await resolveAt(old.address, suffix, 53, 200)).rcode !== undefined
    return !isRunning(old.edgePid!) || undefined
  }).catch(({ message }: Error) => Promise.reject(new Violation(37, message)))
  if (hasAnswered) throw new Violation(37, `${old} has answered a query before it stopped`)
  const { stdout, stderr } = await old.run('inxt doctor')
  for (const text of [readFileSync(old.logFile, 'utf8').split('--- started').at(-1)!, stdout + stderr])
    if (!text.includes(`replaced by a restore at ${address}`))
      throw new Violation(37, `${old} does not say why it has stopped: ${text}`)
  for (const { name } of team.domains) {
    // The partner refuses a domain that was connected after the last `partner add`.
    const named = await lookUp(partner.address, name, 'A').catch((): string[] => [])
    if (named.includes(old.address)) throw new Violation(37, `the partner names ${old} for ${name}`)
  }
  await old.cutPower()
  network.spares.push(old)
}
