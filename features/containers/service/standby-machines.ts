// In a private network, machines that `inxt app deploy` did not list become standby machines of an application.
//
// A machine that has the keys of an application seals them for each edge that may hold the secrets of its name, and
// shares them as a signed statement. Every edge appends these machines to the published list, in the same order.

import * as v from 'valibot'
import { utf8 } from '../../../base/bytes.ts'
import { Fault, withoutFault } from '../../../base/fault.ts'
import { type Infer, wholeNumber } from '../../../base/schema.ts'
import type { Host } from '../../../services/host.ts'
import { type Application, sparesMax, volumesOf } from './application.ts'
import type { FindApplication } from './applications.ts'
import type { Deployment } from './deployment.ts'
import { describeMachine } from './engine-choice.ts'
import type { InstanceStates } from './instance-states.ts'
import { sealingPurpose } from './sealed-services.ts'

const word = v.pipe(v.string(), v.regex(/^[\w-]{1,400}$/))
const standby = v.object({
  build: word,
  peer: word,
  at: wholeNumber,
  serviceKey: v.optional(word),
  /** No edge adds one, but the signatures of stored statements cover it. */
  volumeKey: v.optional(word),
  by: word,
  signature: word,
})
type Standby = Infer<typeof standby>

export interface StandbyMachines {
  /** Finds applications with their standby machines. Fault net/unreachable while the list of those is damaged. */
  readonly find: FindApplication
  /** Adds the machines that could run an application too. It asks them every few seconds at most. */
  invite(deployment: Deployment, states: InstanceStates): Promise<void>
}

const inviteMs = 5000
/** Statements kept per name, including those of earlier versions for a rollback. */
const statementsMax = 64

export async function openStandbyMachines(
  host: Host,
  findPublished: FindApplication,
): Promise<StandbyMachines> {
  if (!host.isPrivateNetwork) return { find: findPublished, async invite() {} }
  const { peers, clock, networkId } = host
  const bytesOf = (
    name: string,
    { build, peer, at, serviceKey, volumeKey }: Omit<Standby, 'by' | 'signature'>,
  ) =>
    utf8(`INXT standby machine\n${JSON.stringify([networkId, name, build, peer, at, serviceKey, volumeKey])}`)
  const isNeeded = (name: string, { at }: Standby): boolean =>
    statements.of(name).filter(other => other.at > at).length < statementsMax
  const statements = await host.statements.open<Standby>({
    name: 'standbys',
    schema: standby,
    subjectOf: ({ peer, build, by }) => `${peer} ${build} ${by}`,
    judge(name, one, known) {
      if ((known !== undefined && byDate(one, known) >= 0) || !isNeeded(name, one)) return 'old'
      if (!peers.verify(one.by, bytesOf(name, one), Buffer.from(one.signature, 'base64url')))
        throw new Fault('access/denied', 'no edge has signed the standby machine')
      return peers.registered().some(({ peer }) => peer === one.by) ? 'new' : 'unproven'
    },
    isNeeded,
  })
  const find: FindApplication = async (name, asker) => {
    const found = await findPublished(name, asker)
    // A standby machine that is missing from the list would give up its volumes.
    if (found !== undefined && peers.registered().length > 1) statements.requireIntact()
    const all = statements.of(name)
    if (found === undefined || all.length === 0) return found
    const { application } = found
    const { machines, serviceKeys } = application
    const ofBuild = all.filter(({ build, peer }) => build === application.build && !machines.includes(peer))
    // A listed machine gets the volumes, so no edge may add itself.
    const listed = new Set(machines)
    for (const one of listed) for (const { by, peer } of ofBuild) if (by === one) listed.add(peer)
    const added = ofBuild
      .filter(({ by, peer }) => listed.has(by) && peers.registered().some(edge => edge.peer === peer))
      .sort(byDate)
      .filter(({ peer }, i, sorted) => sorted.findIndex(one => one.peer === peer) === i)
      .slice(0, roomOf(application))
    const keys = Object.fromEntries(
      added.flatMap(one => (one.serviceKey ? [[one.peer, one.serviceKey]] : [])),
    )
    const standbys = added.map(({ peer }) => peer)
    return {
      ...found,
      standbys,
      application: {
        ...application,
        machines: [...machines, ...standbys],
        ...(serviceKeys && { serviceKeys: { ...serviceKeys, ...keys } }),
      },
    }
  }
  /** Fault bytes/malformed. */
  const passOn = ({ name, application }: Deployment, to: string): string | undefined => {
    const [keys, purpose] = [application.serviceKeys, sealingPurpose(name)]
    if (keys === undefined) return undefined
    const key = peers.open(Buffer.from(keys[peers.self] ?? '', 'base64url'), purpose)
    return Buffer.from(peers.seal(to, key, purpose)).toString('base64url')
  }
  const add = async (deployment: Deployment, peer: string): Promise<void> => {
    const { name, application } = deployment
    const terms = {
      build: application.build,
      peer,
      at: Math.floor(host.date()),
      serviceKey: passOn(deployment, peer),
    }
    const signature = Buffer.from(peers.sign(bytesOf(name, terms))).toString('base64url')
    const statement = { ...terms, by: peers.self, signature }
    if (statements.add(name, statement) === 'new') await statements.spread(name, statement)
  }
  const invited = new Map<string, number>()
  return {
    find,
    async invite(deployment, states) {
      const { name, application } = deployment
      for (const [other, at] of invited) if (clock.now() >= at + inviteMs) invited.delete(other)
      if (invited.has(name) || application.volumeEngine !== undefined) return
      invited.set(name, clock.now())
      const fitting = await fittingMachines(host, deployment, states)
      for (const peer of fitting.slice(0, roomOf(application)))
        await add(deployment, peer).catch(withoutFault)
    },
  }
}

/** Returns the edges that the application lacks, and that are of the same kind as this one. */
async function fittingMachines(host: Host, { name, application }: Deployment, states: InstanceStates) {
  const { peers, sites } = host
  // Versions that release 0.3.0 published are hashed, and lack the owner's countries. They stay in those that it chose.
  const countries = application.countries ?? application.machines.map(peers.countryOf)
  const candidates = sites
    .trustedEdgesOf(name)
    .map(({ peer }) => peer)
    .filter(peer => !application.machines.includes(peer))
    .filter(peer => countries.length === 0 || countries.some(one => one === peers.countryOf(peer)))
  if (candidates.length === 0) return []
  const [own, ...others] = await Promise.all(
    [peers.self, ...candidates].map(peer => describeMachine(states, peer)),
  )
  return candidates.filter((_, i) => {
    const { engine, architecture, volumes } = others[i] ?? {}
    const keepsData = volumes !== undefined || volumesOf(application).length === 0
    return own !== undefined && engine === own.engine && architecture === own.architecture && keepsData
  })
}

/** Returns how many more machines the list can take. */
function roomOf({ machines, count, countMax = count }: Application): number {
  return Math.max(0, countMax + sparesMax - machines.length)
}

function byDate(a: Standby, b: Standby): number {
  const [first, second] = [`${a.peer} ${a.by}`, `${b.peer} ${b.by}`]
  return a.at - b.at || Number(first > second) - Number(first < second)
}
