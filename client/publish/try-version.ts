// Tries a version with functions before it goes live. An edge applies its migrations, and requests its start page and
// that of the live version.

import { publisherApi, type TriedPage } from '../../base/api/publisher.ts'
import { refuseMissingMigrations } from '../../base/databases/missing-migrations.ts'
import { Fault, isFault, withoutFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { trialRoot } from '../../registry-contract/signed/upload-grant.ts'
import { missingFeature } from '../edge-features.ts'
import type { NetworkEdge } from '../network-profile.ts'
import { requestPage } from '../smoke-test/request-page.ts'
import { edgeReports } from '../status.ts'
import { type Account, cidOf, type OwnedName } from './point-name.ts'
import type { Delivery } from './store-copies.ts'
import { signGrant } from './upload-missing-blocks.ts'

export interface TrialOptions {
  /** Go live without testing the start page of a version with functions. */
  readonly skipTrial?: boolean | undefined
}

interface DeploymentOptions extends TrialOptions {
  /** Whether the version has been live. Such a version is not tested, and its migrations are not applied. */
  readonly isReturn?: boolean | undefined
}

interface NextVersion {
  readonly name: OwnedName
  readonly root: string
  readonly hasFunctions: boolean
  /** Addresses of the edges that store the version. */
  readonly holders: readonly string[]
}

type TrialSession = Delivery & { readonly account: Account }

/** Failures before a version is rejected. More than one, because an edge may be busy. */
const failuresMax = 2
const edgesAsked = 8
const timeoutMs = 120_000

const works = ({ status }: { readonly status: number | null }): boolean => status !== null && status < 500

/**
 * Calls `goLive`, unless the start page of the version fails where the live one works. If no edge can try the version,
 * its start page is requested when it is live. Faults: publish/broken, wallet/*, and those of `goLive`.
 */
export async function goLiveIfWorking<Live>(
  session: TrialSession,
  version: NextVersion,
  { skipTrial, isReturn }: DeploymentOptions,
  goLive: () => Promise<Live>,
): Promise<Live> {
  const { name, root, hasFunctions, holders } = version
  if (isReturn || !hasFunctions || name.isNew) return goLive()
  const stores = ({ address }: NetworkEdge): number => Number(holders.includes(address))
  const edges = session.monitor.live().toSorted((a, b) => stores(b) - stores(a))
  if (skipTrial || name.contenthash === '0x' || cidOf(name.contenthash) === root) {
    await migrateWithoutTrial(session, edges.slice(0, edgesAsked), name.label, root)
    return goLive()
  }
  const isTried = await session.steps.step('the new version is tested', async rename => {
    const isTried = await tryVersion(session, edges.slice(0, edgesAsked), name.label, root)
    if (!isTried) rename('note: no edge can test the version, so its start page is checked when it is live')
    return isTried
  })
  const [edge] = edges
  if (isTried || edge === undefined) return goLive()
  const host = `${name.label}.${session.account.chain.addresses.suffix}`
  const before = await requestPage(edge, host)
  const live = await goLive()
  if (!works(before)) return live
  const { status, about } = await requestPage(edge, host)
  if (status === null || works({ status })) return live
  throw new Fault('publish/broken', failureText({ status, cause: about }), {
    meaning: 'This version is live now, because no edge could test it first. The last one worked.',
    hint: `Return to the last version: inxt rollback ${name.label}`,
  })
}

/** Edges up to release 0.5.0 lack the route, and migrate at the first query instead. Faults: wallet/*. */
async function migrateWithoutTrial(
  { account: { wallet }, monitor, steps }: TrialSession,
  edges: readonly NetworkEdge[],
  label: string,
  root: string,
): Promise<void> {
  // A printed transaction may never be sent.
  if (wallet.print) return
  const authorization = await signGrant(wallet, label, trialRoot + root)
  for (const edge of edges) {
    const call = { authorization, params: { root }, timeoutMs, signal: monitor.signalOf(edge) }
    const answer = await callEdge(edge, publisherApi.migrateVersion, call).catch(withoutFault)
    if (answer === undefined) continue
    for (const line of answer.appliedMigrations) await steps.note(line)
    for (const { database, cause, isUndone } of answer.missingMigrations) {
      const command = `\`inxt db migrate ${label} --database ${database}\``
      await steps.note(isUndone ? `${cause}, so none was applied` : `${cause}. Run ${command}`)
    }
    return
  }
  if (missingFeature(await edgeReports({ edges }), 'deployment-migrations') === undefined)
    await steps.note(`no edge could check the migrations. \`inxt logs ${label}\` names any that are missing`)
}

/** Returns false if no edge could try the version. Those of release 0.3.0 cannot. Fault publish/broken. */
export async function tryVersion(
  { account: { wallet }, monitor }: TrialSession,
  edges: readonly NetworkEdge[],
  label: string,
  root: string,
): Promise<boolean> {
  const authorization = await signGrant(wallet, label, trialRoot + root).catch(error => {
    // A contract may be unable to sign.
    if (!wallet.print || !isFault(error, 'wallet/refused')) throw error
  })
  if (!authorization) return false
  const failures: TriedPage[] = []
  const applied: string[] = []
  let liveWorks = false
  const waiting = [...edges]
  while (waiting.length > 0 && failures.length < failuresMax) {
    const edge = waiting.shift()!
    const call = { authorization, params: { root }, timeoutMs, signal: monitor.signalOf(edge) }
    const answer = await callEdge(edge, publisherApi.tryVersion, call).catch(withoutFault)
    if (answer === undefined) continue
    applied.push(...(answer.appliedMigrations ?? []))
    refuseMissingMigrations(label, answer.missingMigrations ?? [])
    if (works(answer.tried)) return true
    liveWorks ||= answer.live !== undefined && works(answer.live)
    failures.push(answer.tried)
    waiting.push(edge)
  }
  if (!liveWorks) return failures.length > 0
  throw new Fault('publish/broken', failureText(failures[0]!), {
    ...(applied.length > 0 && {
      meaning: `The live version stays, but the live data has changed: ${applied.join('; ').slice(0, 2000)}.`,
    }),
    hint: `\`inxt logs ${label}\` shows its errors. To make it live anyway, use --skip-trial.`,
  })
}

function failureText({ status, cause }: TriedPage): string {
  return `the start page of the new version answers ${status}${cause ? `: ${cause.slice(0, 1000)}` : ''}`
}
