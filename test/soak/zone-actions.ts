// People add, change and release zones without a site, and remove implied records. Rule 1 checks their facts at every
// edge. Rule 18: the statistics of a zone have no more queries than were sent. Rule 26: every administrator can use
// the keys of every zone.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { DomainQueries } from '../../client/domains/domain-queries.ts'
import { dsTexts } from '../../resolver/changes/key-records.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { dig } from '../e2e/tools.ts'
import { lookUp } from '../harness/visitor.ts'
import { changeRecord, recordLabels } from './actions.ts'
import type { Outcome } from './commands.ts'
import { absent, Violation } from './model.ts'
import { type NameServer, parentZone } from './network.ts'
import { requireServed } from './served.ts'
import { impossible, type Soak, type Steps } from './soak.ts'
import { askEdge, type Zone } from './team.ts'

const zonesMax = 5
const queriesAtOnce = 5
/** Nothing else asks for this type. */
const countedType = 'SSHFP'
const delegationTypes = 'DS'

export const zoneActions: Steps = {
  'add a zone': { weight: 2, run: soak => addZone(soak, `${soak.unique('zone')}.${parentZone}`) },
  'add a reverse zone': {
    weight: 1,
    // The second label need not be an octet, because nothing looks the addresses up.
    run: soak => addZone(soak, `0/26.${soak.unique('')}.0.192.in-addr.arpa`),
  },
  'add a subdomain': {
    weight: 1,
    async run(soak) {
      const parent = soak.pick(soak.team.servedZones.filter(isDelegated))
      return parent === undefined ? impossible : addZone(soak, `${soak.unique('sub')}.${parent.name}`, parent)
    },
  },
  'change a zone': {
    weight: 4,
    async run(soak) {
      const zone = soak.pick(soak.team.servedZones)
      return zone === undefined ? impossible : changeRecord(soak, zone, soak.actorForAllSites())
    },
  },
  'use the keys of a zone': {
    weight: 2,
    async run(soak) {
      const zone = soak.pick(soak.team.servedZones)
      return zone === undefined ? impossible : useKeys(soak, zone)
    },
  },
  'release a zone': {
    weight: 1,
    async run(soak) {
      const { zones, servedZones } = soak.team
      const zone = soak.pick(servedZones.filter(one => !zones.some(({ parent }) => parent === one)))
      return zone === undefined ? impossible : releaseZone(soak, zone)
    },
  },
  'undo a release': {
    weight: 2,
    async run(soak) {
      const { zones, servedZones } = soak.team
      const zone = soak.pick(servedZones.filter(one => !zones.some(({ parent }) => parent === one)))
      return zone === undefined ? impossible : undoRelease(soak, zone)
    },
  },
  'remove an implied record': {
    weight: 1,
    async run(soak) {
      const { team } = soak
      const domain = soak.pick(team.domains.filter(({ name }) => !team.facts.has(`www.${name}`)))
      if (domain === undefined) return impossible
      const host = `www.${domain.name}`
      const fact = team.fact(host, async address =>
        (await lookUp(address, host, 'A')).length > 0 ? 'implied' : absent,
      )
      await fact.change('implied', async () => ({ result: 'confirmed' }))
      return fact.change(absent, () =>
        soak.as(soak.actorFor(domain.site), `domain dns remove ${domain.name} www SITE`),
      )
    },
  },
  'count queries': {
    weight: 1,
    async run(soak) {
      const [zone, edge] = [soak.pick(soak.team.servedZones), soak.pick(soak.spared)]
      if (zone === undefined || edge === undefined || !soak.isBetweenFaults) return impossible
      await requireServed([edge], [zone.content])
      const questions = Array.from({ length: queriesAtOnce }, () => [`lost.${zone.name}`, countedType])
      zone.queriesSent += queriesAtOnce
      const { stdout } = await dig(edge.address, 53, '+tries=1', ...questions.flat())
      const answered = stdout.match(/status: NXDOMAIN/g)?.length ?? 0
      for (const one of soak.team.servedZones.filter(({ queriesSent }) => queriesSent > 0))
        await requireCounted(soak, one, one === zone ? answered : 0)
      return undefined
    },
  },
}

/** Reverse zones have no delegation on the test bed, and subdomains get theirs from the edges. */
const isDelegated = ({ name, parent }: Zone): boolean => parent === undefined && name.endsWith(parentZone)

async function addZone(soak: Soak, name: string, parent?: Zone): Promise<unknown> {
  const { team, network } = soak
  if (team.zones.length >= zonesMax) return impossible
  const [text, file] = [soak.unique('text'), `${soak.unique('export')}.zone`]
  const records = `$TTL 60\n@ MX 10 mail.${parentZone}.\n@ TXT ${text}\n`
  writeFileSync(join(network.laptop.mountPoint, 'home', file), records)
  const zone: Zone = {
    name,
    parent,
    isServed: false,
    queriesSent: 0,
    content: team.fact(`the zone ${name}`, address => askEdge(address, name, 'TXT')),
  }
  team.zones.push(zone)
  team.fact(`the website of ${name}`, async address => {
    const found = await Promise.all([name, `www.${name}`].map(host => askEdge(address, host, 'A')))
    return found.find(one => one !== absent) ?? absent
  }).isTouched = true
  const add = () =>
    soak.as<{ domains: { servers: NameServer[] }[] }>(
      soak.pick(team.administrators)!,
      `domain add ${name} ./${file}`,
    )
  await finish(
    soak,
    () => changeZone(soak, zone, text, add),
    async ({ domains }) => {
      if (isDelegated(zone)) await network.delegate(name, domains[0]!.servers)
      zone.isServed = true
    },
  )
  return undefined
}

/** The DS record of each zone at the first use of its keys. */
const knownDs = new WeakMap<Zone, string>()
/** A rollover takes longer than a run, so a zone begins only one. */
export const rolled = new WeakSet<Zone>()

async function useKeys(soak: Soak, zone: Zone): Promise<void> {
  const sign = (option = '') =>
    soak.as<{ ds: string[] }>(soak.pick(soak.team.administrators)!, `domain dns sign ${zone.name}${option}`)
  const requireSameDs = ({ ds }: { ds: string[] }): void => {
    const known = knownDs.get(zone) ?? `${ds}`
    knownDs.set(zone, known)
    if (known !== `${ds}`) throw new Violation(26, `the DS record of ${zone.name} was ${known}, and is ${ds}`)
  }
  const option = rolled.has(zone) ? '' : ' --roll zsk'
  rolled.add(zone)
  const { result, json } = await sign(option)
  if (result === 'confirmed') requireSameDs(json)
  // The present fault may replace or restore the servers that had the keys.
  soak.later(async () => {
    if (zone.isServed) requireSameDs(await soak.insist(sign))
  })
}

async function releaseZone(soak: Soak, zone: Zone): Promise<void> {
  const { team, network } = soak
  zone.isServed = false
  // The fact of its content stays, and says that it is gone.
  for (const label of recordLabels) team.facts.delete(team.record(zone, label).name)
  const release = () =>
    soak.as(soak.pick(team.administrators)!, `domain release ${zone.name} --drop-mx --yes`)
  await finish(
    soak,
    () => changeZone(soak, zone, absent, release),
    async () => {
      if (isDelegated(zone)) await network.delegate(zone.name, [])
      team.zones.splice(team.zones.indexOf(zone), 1)
    },
  )
}

/** Rule 27. The history has the changes that made the zone's keys, and rule 1 checks the records. */
async function undoRelease(soak: Soak, zone: Zone): Promise<unknown> {
  const { team } = soak
  const asAnybody = <T>(line: string) => soak.as<T>(soak.pick(team.administrators)!, line)
  const history = () =>
    asAnybody<{ changes: { id: string }[] }>(`domain dns history ${zone.name} --count 1000`)
  const [text, before] = [zone.content.value, await history()]
  if (text === undefined || before.result !== 'confirmed') return impossible
  zone.isServed = false
  const records = recordLabels.map(label => team.record(zone, label))
  for (const { name } of records) team.facts.delete(name)
  let isReleased = false
  const releaseAndAdd = async (): Promise<Outcome<unknown>> => {
    if (!isReleased) {
      const outcome = await changeZone(soak, zone, absent, () =>
        asAnybody(`domain release ${zone.name} --drop-mx --yes`),
      )
      if (outcome.result !== 'confirmed') return outcome
      isReleased = true
    }
    return changeZone(soak, zone, text, () => asAnybody(`domain add ${zone.name}`))
  }
  return finish(soak, releaseAndAdd, async () => {
    for (const fact of records) team.facts.set(fact.name, Object.assign(fact, { isTouched: true }))
    zone.isServed = true
    const after = await history()
    // During a fault, the two commands may read from edges with different changes.
    if (after.result !== 'confirmed' || !soak.isBetweenFaults) return
    const lost = before.json.changes.filter(({ id }) => !after.json.changes.some(one => one.id === id))
    if (lost.length > 0)
      throw new Violation(27, `${zone.name} has lost ${lost.length} changes by its release`)
  })
}

/** Somebody repeats a failed command when the network is healthy. */
async function finish<T>(
  soak: Soak,
  command: () => Promise<Outcome<T>>,
  onDone: (json: T) => Promise<void>,
): Promise<void> {
  const { result, json } = await command()
  if (result === 'confirmed') return onDone(json)
  return soak.later(() => soak.insist(command).then(onDone))
}

/** A subdomain comes and goes together with its records in the parent. */
function changeZone<T>(
  soak: Soak,
  { name, parent, content }: Zone,
  value: string,
  command: () => Promise<Outcome<T>>,
): Promise<Outcome<T>> {
  if (parent === undefined) return content.change(value, command)
  const cut = soak.team.fact(`the delegation of ${name}`, address => readDelegation(address, name))
  return cut.change(value === absent ? absent : delegationTypes, () => content.change(value, command))
}

/** The child answers all queries for its name except that for DS, so only this one shows what the parent has. */
async function readDelegation(address: string, child: string): Promise<string> {
  const { stdout } = await dig(address, 53, '+dnssec', '+nosplit', child, 'DS', child, 'DNSKEY')
  const dataOf = (type: string) =>
    new RegExp(`^${child}\\.\\s+\\d+\\s+IN\\s+${type}\\s+(.*)`, 'm').exec(stdout)?.[1]
  if (stdout.match(/status: (NOERROR|NXDOMAIN|REFUSED)/g)?.length !== 2)
    throw new Error(`no answer for ${child}`)
  const wanted = dsTexts(parseName(child), stdout.match(/(?<=\sDNSKEY\s+)257 \d+ \d+ \S+/g) ?? [])
  if (dataOf('DS') !== wanted[0]?.toUpperCase())
    return `the DS record ${dataOf('DS')} in place of ${wanted[0]}`
  if (wanted[0] !== undefined) return delegationTypes
  return dataOf('NSEC')?.replace(/^\S+ | RRSIG NSEC$/g, '') ?? absent
}

/** A fault may lose the counts of its last minute, so only the latest queries must be there. */
async function requireCounted(soak: Soak, { name, queriesSent }: Zone, latest: number): Promise<void> {
  const { result, json } = await soak.as<DomainQueries>(
    soak.actorForAllSites(),
    `domain queries ${name} --days 31`,
  )
  if (result !== 'confirmed') return
  const ofType = json.types.find(({ value }) => value === countedType)?.queries ?? 0
  const ofName = json.missingNames.find(missing => missing.name === `lost.${name}`)?.queries ?? 0
  const least = json.missingEdges.length === 0 ? latest : 0
  if (Math.min(ofType, ofName) >= least && Math.max(ofType, ofName) <= queriesSent) return
  throw new Violation(
    18,
    `${name} got ${least} to ${queriesSent} queries, but has ${ofType} of their type and ${ofName} of their name`,
  )
}
