// Somebody destroys a database, an object, a record or a site, and puts it back from a backup. All other facts of the
// same database, bucket, zone or site must survive that too.

import { backUp, publish, writeRow } from './actions.ts'
import { undoMigration } from './database-actions.ts'
import { absent, type Fact, Violation } from './model.ts'
import { objectFact } from './object-actions.ts'
import type { Member } from './people.ts'
import { requireServed } from './served.ts'
import { impossible, type Soak, type Step, type Steps } from './soak.ts'
import type { Domain, Site, Zone } from './team.ts'

interface Accident {
  /** The member who restores the item. */
  readonly by: Member
  /** Kind and name for `inxt edge extract`. */
  readonly item: string
  readonly fact: Fact
  happen(): Promise<unknown>
}

/** In a larger network, one backup does not have every store. */
const serversMax = 3

export const restoreActions: Steps = {
  'restore a database': restoring(async (soak, site) => {
    await writeRow(soak, site, 'a')
    const fact = soak.team.state(site, 'row', 'a')
    const drop = () =>
      soak.as(soak.memberFor(site), `db query 'DROP TABLE notes' ${site.name} --database main`)
    return {
      by: soak.memberFor(site),
      item: `database ${site.name}/main`,
      fact,
      happen: () => fact.change(absent, drop),
    }
  }),
  'undo a migration': undoMigration,
  'restore a bucket': restoring(async (soak, site) => {
    const [fact, input, by] = [objectFact(soak, site, 'a'), soak.unique('object'), soak.memberFor(site)]
    await fact.change(input, () => soak.as(by, `bucket put files/a - ${site.name}`, { input }))
    const remove = () => soak.as(by, `bucket delete files/a ${site.name}`)
    return { by, item: `bucket ${site.name}/files`, fact, happen: () => fact.change(absent, remove) }
  }),
  'restore a zone': restoring(soak => {
    const domain = soak.pick(soak.team.domains)!
    return loseRecord(soak, domain, soak.memberFor(domain.site))
  }),
  'restore a zone without a site': restoring(async soak => {
    const zone = soak.pick(soak.team.servedZones)
    return zone && loseRecord(soak, zone, soak.pick(soak.team.administrators)!)
  }),
  'restore a site': restoring(async (soak, site) => {
    await publish(soak, site)
    return {
      by: soak.memberFor(site),
      item: `site ${site.name}`,
      fact: site.live,
      happen: () => publish(soak, site),
    }
  }),
}

async function loseRecord(soak: Soak, domain: Domain | Zone, by: Member): Promise<Accident> {
  const [fact, text] = [soak.team.record(domain, 'a'), soak.unique('text')]
  await fact.change(text, () => soak.as(by, `domain dns set ${domain.name} a TXT ${text}`))
  const remove = () => soak.as(by, `domain dns remove ${domain.name} a TXT`)
  return { by, item: `zone ${domain.name}`, fact, happen: () => fact.change(absent, remove) }
}

function restoring(prepare: (soak: Soak, site: Site) => Promise<Accident | undefined>): Step {
  return {
    weight: 1,
    async run(soak) {
      if (!soak.isBetweenFaults || soak.network.edges.length > serversMax) return impossible
      const accident = await prepare(soak, soak.pick(soak.team.sitesOf('app'))!)
      return accident === undefined ? impossible : undo(soak, accident)
    },
  }
}

async function undo(soak: Soak, { by: member, item, fact, happen }: Accident): Promise<void> {
  const { edges } = soak.network
  await requireServed(edges, [fact])
  const [server, saved] = [soak.pick(edges)!, fact.value!]
  await backUp(soak, server)
  await happen()
  await requireServed(edges, [fact])
  const words = `edge extract - ${item} ${soak.unique('extracted')} <${soak.backups.get(server)}`
  const { command, lost } = await soak.insist(() =>
    soak.as<{ command: string; lost: string[] }>(member, words),
  )
  if (lost.length > 0)
    throw new Violation(1, `the backup of ${server} lacks ${lost.join(', ')} of the ${item}`)
  const isZone = item.startsWith('zone')
  const consent = isZone ? ' --yes' : ''
  await fact.change(saved, () => soak.as(member, command.replace('inxt ', '') + consent))
  const name = item.split(isZone ? ' ' : /[ /]/)[1]!
  await requireServed(
    edges,
    [...soak.team.facts.values()].filter(one => one.name.endsWith(name)),
  )
}
