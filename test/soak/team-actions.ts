// What administrators do with members, devices and keys, and what those try who lack a right.

import { join } from 'node:path'
import { delay } from '../../base/io/clock.ts'
import { changeRecord } from './actions.ts'
import type { Outcome } from './commands.ts'
import { type Credential, probe, revocationMs } from './ended-keys.ts'
import { Violation } from './model.ts'
import { type Actor, covers, type Device, type Member, mayChange, memberOf, type Role } from './people.ts'
import { privateKeyOf } from './private-key.ts'
import { requireSteady } from './served.ts'
import { impossible, type Soak, type Steps } from './soak.ts'
import { writeVersion } from './team.ts'
import { absence } from './troubles.ts'

const [membersMax, keysMax, devicesMax] = [5, 3, 2]
const roles: readonly Role[] = ['administrator', 'publisher', 'publisher', 'viewer']
const scopes = 'publish,secrets,values,dns,purge,statistics'

export const teamActions: Steps = {
  invite: {
    weight: 3,
    run: async soak => (soak.team.active.length >= membersMax ? impossible : invite(soak, drawRights(soak))),
  },
  'change a role': {
    weight: 2,
    async run(soak) {
      const { member, administrator } = drawPair(soak) ?? {}
      if (member === undefined || administrator === undefined) return impossible
      const rights = drawRights(soak)
      const words = `network role ${member.name} ${rightsWords(rights)}${rights.sites === 'all' ? ' --all-sites' : ''}`
      return changeRights(soak, member, () => soak.as(administrator, words), { ...rights, state: 'active' })
    },
  },
  remove: {
    weight: 2,
    async run(soak) {
      const { member, administrator } = drawPair(soak) ?? {}
      if (member === undefined || administrator === undefined) return impossible
      return remove(soak, member, administrator)
    },
  },
  'make a key': {
    weight: 3,
    async run(soak) {
      const { team } = soak
      const site = soak.pick(team.sitesOf('app', 'files', 'proxy'))
      if (site === undefined || team.validKeys.length >= keysMax) return impossible
      const [name, maker] = [soak.unique('key'), soak.memberFor(site)]
      const sites = maker.sites === 'all' && soak.chance(0.6) ? 'all' : [site.name]
      const words = `key new ${name} ${sites === 'all' ? '--all-sites' : `--site ${site.name}`} --scope ${scopes}`
      const { result, json } = await soak.as<{ token: string }>(maker, words)
      if (result !== 'confirmed') return undefined
      return team.keys.push({
        name,
        state: 'active',
        sites,
        token: json.token,
        maker,
      })
    },
  },
  'revoke a key': {
    weight: 2,
    async run(soak) {
      const key = soak.pick(soak.team.validKeys)
      if (key === undefined || soak.team.isChanging) return impossible
      const member = soak.pick([key.maker, ...soak.team.administrators])!
      return end(soak, key, () => soak.as(member, `key revoke ${key.name}`))
    },
  },
  'link a device': {
    weight: 3,
    async run(soak) {
      const { team } = soak
      const maker = soak.pick(team.active)
      if (maker === undefined || team.validDevices.length >= devicesMax) return impossible
      const created = await soak.as<{ link: string }>(maker, 'network device link')
      if (created.result !== 'confirmed') return undefined
      const join = (device: Device) => `network join '${created.json.link}' --as ${device.name}`
      const device: Device = { name: soak.unique('device'), state: 'active', sites: 'all', maker }
      if ((await soak.as(device, join(device))).result !== 'confirmed') return undefined
      team.devices.push(device)
      const second = { ...device, name: soak.unique('device') }
      if ((await soak.as(second, join(second), { expected: ['access/denied'] })).result === 'confirmed')
        throw new Violation(6, `the link of ${device.name} has also admitted ${second.name}`)
      return undefined
    },
  },
  'revoke a device': {
    weight: 2,
    async run(soak) {
      const device = soak.pick(soak.team.validDevices)
      if (device === undefined || soak.team.isChanging) return impossible
      const member = soak.pick([device.maker, ...soak.team.administrators])!
      return end(soak, device, () => soak.as(member, `network device revoke ${device.name}`))
    },
  },
  'change a zone as a limited member': {
    weight: 2,
    async run(soak) {
      const { active, servedZones, rightsChangedAt } = soak.team
      const member = soak.pick(active.filter(({ sites }) => sites !== 'all'))
      if (member === undefined || servedZones.length === 0) return impossible
      await delay(Math.max(0, rightsChangedAt + revocationMs - performance.now()))
      const own = servedZones.find(({ name }) => member.domains?.includes(name))
      if (own !== undefined) await changeRecord(soak, own, member)
      const other = soak.pick(servedZones.filter(zone => zone !== own))
      if (other === undefined) return undefined
      const { result } = await soak.as(member, `domain dns set ${other.name} a TXT refused`, {
        expected: ['access/denied'],
      })
      if (result === 'confirmed')
        throw new Violation(6, `${member.name} lacks the right, but could change ${other.name}`)
      return undefined
    },
  },
  'try a change without the right': {
    weight: 4,
    async run(soak) {
      const { team } = soak
      const site = soak.pick(team.sitesOf('app'))
      const isSettled = (actor: Actor): boolean =>
        actor.state === 'ended' || (actor.state === 'active' && memberOf(actor).state !== 'changing')
      const all = team.actors.filter(one => site && isSettled(one) && !mayChange(one, site.name))
      // After a rollback, the last end is the one that edges may have lost.
      const actor = team.lastEnded !== undefined && soak.chance(0.5) ? team.lastEnded : soak.pick(all)
      if (site === undefined || actor === undefined) return impossible
      await delay(Math.max(0, team.rightsChangedAt + revocationMs - performance.now()))
      writeVersion(join(soak.network.laptop.mountPoint, 'home', 'refused'), 'page', 'refused')
      const domain = team.domains.find(domain => domain.site === site)
      const words = soak.pick([
        `secret set A ${site.name} --yes`,
        `secret set B ${site.name} --yes`,
        `kv put a ${site.name}`,
        `publish ./refused ${site.name} --timeout 25`,
        `key new ${soak.unique('key')} --site ${site.name}`,
        'network invite administrator',
        ...(domain === undefined ? [] : [`domain dns set ${domain.name} a TXT refused`]),
      ])!
      // The profile of a removed member may name only servers that have left.
      const gone = actor.state === 'ended' && soak.network.leftCount > 0 ? absence : []
      const expected = ['access/denied', ...gone] as const
      const { result } = await soak.as(actor, words, { input: 'refused', expected })
      if (result === 'confirmed')
        throw new Violation(6, `${actor.name} lacks the right, but could run \`${words}\``)
      return undefined
    },
  },
}

type Rights = Pick<Member, 'role' | 'sites' | 'domains'>

function drawRights(soak: Soak): Rights {
  const role = soak.pick(roles)!
  const site = soak.pick(soak.team.sitesOf('app', 'files'))
  if (role !== 'publisher' || site === undefined || !soak.chance(0.4))
    return { role, sites: 'all', domains: [] }
  const zone = soak.pick(soak.team.servedZones)
  return { role, sites: [site.name], domains: zone === undefined ? [] : [zone.name] }
}

const rightsWords = ({ role, sites, domains = [] }: Rights): string =>
  [
    role,
    ...(sites === 'all' ? [] : sites.map(site => `--site ${site}`)),
    ...domains.map(domain => `--domain ${domain}`),
  ].join(' ')

/** Returns any member and another one who is an administrator, so that one always stays. */
function drawPair(soak: Soak): { member: Member; administrator: Member } | undefined {
  const { active, administrators, isChanging } = soak.team
  const member = soak.pick(active.filter(one => administrators.some(other => other !== one)))
  if (member === undefined || isChanging) return undefined
  return { member, administrator: soak.pick(administrators.filter(other => other !== member))! }
}

/** The first invitation comes from a server, and the others from the laptop of an administrator. */
export async function invite(soak: Soak, rights: Rights): Promise<void> {
  const administrator = soak.pick(soak.team.administrators)
  const words = `network invite ${rightsWords(rights)} --uses 1`
  const invited = await (administrator === undefined
    ? soak.on<{ invitation: string }>(soak.network.sequencer, words)
    : soak.as<{ invitation: string }>(administrator, words))
  if (invited.result !== 'confirmed') return
  const member: Member = { name: soak.unique('member'), state: 'active', ...rights }
  const { result } = await soak.as(member, `network join ${invited.json.invitation} --as ${member.name}`)
  if (result === 'confirmed') soak.team.members.push(member)
}

export function remove(soak: Soak, member: Member, administrator: Member): Promise<void> {
  return end(soak, member, () => soak.as(administrator, `network remove ${member.name} --yes`))
}

/** Somebody repeats a command without a clear result when the network is healthy. */
async function changeRights(
  soak: Soak,
  actor: Actor,
  command: () => Promise<Outcome>,
  after: Partial<Member>,
  onDone = (): void => {},
): Promise<void> {
  soak.team.forgetPreviewsOf(actor)
  actor.state = 'changing'
  const finish = (): void => {
    Object.assign(actor, after)
    soak.team.rightsChangedAt = performance.now()
    onDone()
  }
  if ((await command()).result === 'confirmed') return finish()
  return soak.later(() => soak.insist(command).then(finish))
}

/** Removes a member with its keys and devices, or revokes one. Without a fault, visitors check all answers. */
async function end(soak: Soak, actor: Actor, command: () => Promise<Outcome>): Promise<void> {
  const { team, network, endedKeys } = soak
  const ending: Actor[] = [...team.validKeys, ...team.validDevices].filter(({ maker }) => maker === actor)
  ending.push(actor)
  const credentials = ending.flatMap((one): Credential[] => {
    const site = team.sites.find(({ name, versions }) => versions.length > 0 && covers(one, name))
    return site === undefined
      ? []
      : [{ name: one.name, privateKey: privateKeyOf(soak, one), site: site.name }]
  })
  const change = () =>
    changeRights(soak, actor, command, {}, () => {
      for (const one of ending) one.state = 'ended'
      team.lastEnded = actor
      for (const credential of credentials) endedKeys.add(credential)
    })
  if (!soak.isBetweenFaults) return change()
  team.forgetPreviewsOf(actor)
  await soak.check('some')
  // Later refusals prove something only if the edges accept the key now.
  for (const credential of credentials)
    for (const edge of network.edges) {
      const answer = await probe(edge, credential)
      if (answer !== 'accepted')
        throw new Violation(6, `${edge} refuses the valid ${credential.name}: ${answer}`)
    }
  const facts = [...team.facts.values()].filter(({ name }) => !name.startsWith('page'))
  return requireSteady(
    network.edges,
    facts,
    change().then(() => delay(revocationMs)),
  )
}
