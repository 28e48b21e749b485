// The main thread's decisions on previews, earlier versions and hosts of CIDs, as a worker gets them.
//
// A decision is a short lease, which is renewed while in use and revoked by any change of the network. The link to a
// team's preview is checked for each request, because that check also makes sure that the edge's chain is current.

import { andThen } from '../../base/concurrency/maybe-promise.ts'
import { realClock } from '../../base/io/clock.ts'
import { createEpoch, type Epoch, LeasedAnswers, revokeLeases } from '../../base/io/threads/leased-answers.ts'
import { type Link, topic } from '../../base/io/threads/link.ts'
import type { ThreadGroup } from '../../base/io/threads/thread-group.ts'
import type { Privacy, Site, Sites } from '../../edge/dependencies.ts'
import { createPacer } from '../../edge/io/workers/pacer.ts'
import type { AcmeChallenges } from '../../edge/pipeline/acme-challenge.ts'
import type { HasCertificate } from '../../edge/rules/access-guard.ts'
import { splitVersionLabel } from '../../edge/sites/version-hosts.ts'
import type { HostTable } from './host-table.ts'

export interface Decisions
  extends Required<Pick<Sites, 'findVersion' | 'mayRun' | 'keepsFiles' | 'isIsolated'>> {
  readonly isServed: (root: string) => boolean | Promise<boolean>
  readonly accessTo: Privacy['accessTo']
  readonly challenges: AcmeChallenges
  readonly hasCertificate: HasCertificate
  readonly hasTrustedCertificate: HasCertificate
}

type Kind = keyof Decisions
type Question<One extends Kind> = readonly [One, ...Parameters<Decisions[One]>]
type Result<One extends Kind> = Awaited<ReturnType<Decisions[One]>>

const decide = topic<readonly [Kind, ...unknown[]], unknown>('versions.decide')
const sharedEpoch = topic<undefined, Epoch>('versions.epoch')

const leaseMs = 2000
const lastingRefusals: readonly Kind[] = ['isIsolated', 'hasTrustedCertificate']
const refusals: readonly unknown[] = [undefined, false, 'unknown', 'withheld']

/** Returns the function that revokes all decisions. */
export function shareDecisions(group: ThreadGroup, decisions: Decisions): () => void {
  const epoch = createEpoch()
  group.handle(sharedEpoch, () => epoch)
  group.handle(decide, ([kind, ...values]) => Reflect.apply(decisions[kind], decisions, values))
  return () => revokeLeases(epoch)
}

export async function openDecisions(link: Link, hosts: HostTable): Promise<Decisions> {
  const pace = createPacer(realClock)
  const ask = async <One extends Kind>(...question: Question<One>): Promise<Result<One>> => {
    await pace()
    return (await link.call(decide, question)) as Result<One>
  }
  const answers = new LeasedAnswers<unknown>({
    epoch: await link.call(sharedEpoch, undefined),
    entriesMax: 5000,
    now: realClock.now,
    renewMs: leaseMs / 4,
    async ask(key) {
      await pace()
      const question: readonly [Kind, ...unknown[]] = JSON.parse(key)
      const value = await link.call(decide, question)
      // The main thread looks for a missing version at other edges, and may have it a moment later.
      return {
        value,
        validMs: !lastingRefusals.includes(question[0]) && refusals.includes(value) ? 0 : leaseMs,
      }
    },
  })
  const leased = <One extends Kind>(...question: Question<One>) =>
    answers.get(JSON.stringify(question)) as Result<One> | Promise<Result<One>>
  const isInvented = (hostLabel: string): boolean => {
    const site = splitVersionLabel(hostLabel)?.site
    return site !== undefined && !hosts.mayExist(site)
  }
  /** The access rules of the live version apply to the others too. */
  const withLiveVersion = (site: Site | undefined) =>
    (site && hosts.pending(site.label)?.then(() => site)) ?? site
  return {
    findVersion: hostLabel =>
      isInvented(hostLabel) ? undefined : andThen(leased('findVersion', hostLabel), withLiveVersion),
    mayRun: async (label, root) => leased('mayRun', label, root),
    keepsFiles: (label, root) => leased('keepsFiles', label, root),
    isIsolated: (label, root) => leased('isIsolated', label, root),
    isServed: root => leased('isServed', root),
    async accessTo(hostLabel, tokens, { client, isFromTeam = false }) {
      if (isInvented(hostLabel)) return 'unknown'
      const access = await leased('accessTo', hostLabel, [], { client: '', isFromTeam })
      return access === 'needs link' && tokens.length > 0
        ? ask('accessTo', hostLabel, tokens, { client })
        : access
    },
    hasCertificate: host => leased('hasCertificate', host),
    hasTrustedCertificate: host => leased('hasTrustedCertificate', host),
    challenges: (host, token) => ask('challenges', host, token),
  }
}
