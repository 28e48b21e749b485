// Visits new versions of a site at an edge that does not store them, to see from which holder it fetches the blocks.
//
// On one machine all holders are equally near, so the edge moves away from all others but one.

import { rendezvous } from '../../../base/rendezvous-hash.ts'
import { gridKeyOf } from '../../../overlay/pgrid/key.ts'
import { covers } from '../../../overlay/pgrid/path.ts'
import { type EdgeView, farMs, isFar, requestPath, roundTripTo } from '../observe.ts'
import { type Experiment, edgesText, type Sight, type Trial } from './trial.ts'
import { publishVersion } from './trial-site.ts'

type Source = 'near' | 'far' | 'unclear'

const label = 'experiment-holder'
/** The default of `content.replicas`. */
const copies = 3
/**
 * A lookup can miss the newest record of the near holder. So the visits continue until the near holder or the far
 * ones lead by this many. A random choice among three holders would pass in one case of 18.
 */
const leads = { near: 4, far: 3 }
const versionsMax = 15

export const holder: Experiment = {
  edgesMin: () => copies + 1,
  needs: `${copies} edges store each site, and another one must lack it`,

  async begin(trial) {
    const { name, edge } = trial
    trial.announce(`${name} will be visited for a site that it does not store`, 'warning')
    const { others } = await trial.look()
    const free = others.filter(({ number }) => !trial.devnet.isInUse(number))
    const neighbour = free.find(keepsHolderRecords) ?? free[0] ?? others[0]!
    const { address: except, number } = neighbour
    trial.order({ inject: { kind: 'delay', delayMs: farMs, port: edge.overlayPort, except } })
    trial.say(`${name} moves away: its gossip takes ${farMs} ms longer to all edges but edge ${number}`)
    await trial.expect(
      `${name} has not measured its new distances`,
      ({ own, others }) =>
        others.every(({ address }) => address === except || isFar(roundTripTo([own], address, 'measured'))) &&
        `${name} has measured its new distances`,
    )
    let [near, far] = [0, 0]
    const isDecided = (): boolean => near - far >= leads.near || far - near >= leads.far
    for (let version = 1; version <= versionsMax && !isDecided(); version++) {
      const source = await visitNewVersion(trial, version, number)
      if (source === 'near') near++
      if (source === 'far') far++
    }
    const result = `${name} fetched ${near} of ${near + far} versions from the nearest holder`
    if (near - far < leads.near) trial.fail(result)
    trial.say(result, 'good')
  },

  async undo(trial) {
    const { name } = trial
    trial.announce(`${name} moves back to the other edges`, 'plain')
    await trial.expect(
      `${name} still measures long round trips`,
      ({ own, others }) =>
        own.status &&
        others.every(
          ({ number, address }) =>
            trial.devnet.isInUse(number) || !isFar(roundTripTo([own], address, 'measured')),
        ) &&
        `${name} measures short round trips again`,
      'good',
    )
  },
}

/** The neighbour takes the uploads and counts their copies. In another partition, it would cache that for 10 s. */
const keepsHolderRecords = ({ status }: EdgeView): boolean =>
  status !== undefined && covers(status.grid.path, gridKeyOf('holder/'))

/** An edge without the chain refuses uploads, and its copy would go to the next edge. */
const canStore = ({ status }: EdgeView): boolean => status!.chain.healthy

/** Returns where the blocks came from. A visit is `unclear` if the edge had no choice, or its choice was not seen. */
async function visitNewVersion(trial: Trial, version: number, neighbour: number): Promise<Source> {
  const { name, edge, peer } = trial
  const isEnough = (edges: readonly EdgeView[]): boolean =>
    edges.filter(canStore).length >= copies && edges.some(one => one.number === neighbour && canStore(one))
  const serving = await trial.serving(isEnough)
  if (!isEnough(serving))
    trial.fail(
      `edge ${neighbour} and ${copies - 1} more must store the site; undo other experiments, and start all edges`,
    )
  const storing = serving.filter(canStore)
  const peers = [peer, ...serving.map(({ status }) => status!.peer)]
  const isStoring = (id: string): boolean => storing.some(({ status }) => status!.peer === id)
  const { host, path, bytes, holders } = await publishVersion(trial, {
    label,
    through: storing.toSorted((a, b) => Number(b.number === neighbour) - Number(a.number === neighbour)),
    copies,
    isWanted: root => rendezvous(root, peers, copies).every(isStoring),
  })
  let seen: Source = 'unclear'
  const check = async ({ own, others }: Sight) => {
    if (own.status === undefined || own.candidates === undefined) return false
    const response = await requestPath(edge, host, path)
    if (!response?.body?.equals(bytes)) return false
    const holding = others.filter(({ address }) => holders.includes(address))
    const subject = `version ${version} is at ${edgesText(holding)}`
    const supplier = own.candidates.find(({ peer }) => `${response.headers['cache-status']}`.includes(peer))
    const source = others.find(({ address }) => address === supplier?.address)
    if (source === undefined) return `${subject}, but ${name} had it before the visit`
    const sourceMs = roundTripTo([own], source.address, 'measured')
    if (sourceMs === undefined) return `${subject}; it comes from edge ${source.number}`
    const rttsMs = holding.map(({ address }) => roundTripTo([own], address, 'measured') ?? sourceMs)
    const [nearMs, farthestMs] = [Math.min(...rttsMs), Math.max(...rttsMs)]
    if (isFar(sourceMs - nearMs)) seen = 'far'
    else if (isFar(farthestMs - sourceMs)) seen = 'near'
    else return `${subject}; it comes from edge ${source.number}, and the others are as near`
    const distances = `${Math.ceil(sourceMs)} ms away, not ${Math.ceil(seen === 'near' ? farthestMs : nearMs)} ms`
    return `${subject}; it comes from edge ${source.number} (${distances})`
  }
  await trial.expect(`${name} does not serve version ${version} of ${host}`, check)
  return seen
}
