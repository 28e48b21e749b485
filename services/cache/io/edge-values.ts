// The values and secrets that sites store at their edges: where they are stored, who may read them, and how they are
// sent.

import { join } from 'node:path'
import { valuesPath } from '../../../base/api/edge.ts'
import { Fault, isFault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import { requestEdge } from '../../../base/io/edge-client.ts'
import { createEdgeAuthorization } from '../../../daemon/dns/edge-authorization.ts'
import type { EdgeContext } from '../../../daemon/edge-context.ts'
import { startInterval } from '../../../daemon/io/interval.ts'
import { openStateFile } from '../../../daemon/io/state-file.ts'
import type { LiveEdge } from '../../../daemon/live-edges.ts'
import type { Network } from '../../../daemon/live-network.ts'
import type { AdmittedTo } from '../../../daemon/selection/admitted-edges.ts'
import type { Routes } from '../../../edge/dependencies.ts'
import { collect } from '../../../edge/semantics/body.ts'
import { fieldValue } from '../../../edge/semantics/message.ts'
import { publicKeyOf } from '../../../overlay/peer-id.ts'
import { createVerify } from '../../../overlay/signature.ts'
import type { Zone } from '../../../resolver/zone/zone.ts'
import { labelOfValues, sitesOf } from '../../functions/schedule-store.ts'
import { secretsPurpose } from '../../functions/site-secret.ts'
import {
  createSecretCheck,
  createSiteSecrets,
  isSecretSite,
  mayHandOver,
  type SiteSecrets,
  withSecrets,
} from '../../functions/site-secrets.ts'
import { formatIncomplete, parseIncomplete } from '../former-edges.ts'
import { ReplicatedValues } from '../replicated-values.ts'
import type { ValueStore } from '../value-store.ts'
import { type ChannelOptions, EdgeChannel } from './edge-channel.ts'
import { openValueStore } from './open-value-store.ts'

/** How the owner of a site admits some edges only. */
export interface Admission {
  /** The zones that DNS answers from. */
  readonly zones: () => readonly Zone[]
  readonly isPending: (host: string) => boolean
  readonly admittedTo: AdmittedTo
  /** Calls `action` with the name of a site whose zone changed, and with the zone before; undefined for none. */
  readonly onZoneReplaced: (action: (label: string, before: Zone | undefined) => void) => void
}

export interface EdgeValues {
  readonly store: ValueStore
  readonly values: ReplicatedValues
  readonly secrets: SiteSecrets
  /** The live edges that may use the values of a site. */
  readonly edgesOf: (site: string) => readonly LiveEdge[]
  readonly routes: Routes
}

interface AnswerBody {
  /** In base64. */
  readonly answer: string
  readonly isKeyKept?: boolean
}

/** A value with its text form and the encryption. */
const messageBytesMax = 2 * 1024 * 1024
export const answerMs = 1500
const copyDelayMs = 5000
/** After several attempts that failed. */
const copyDelayMsMax = 600_000

/** Faults: config/unreadable, state/locked. */
export async function openEdgeValues(
  context: EdgeContext,
  network: Network,
  admission: Admission,
): Promise<EdgeValues> {
  const { settings } = context
  const { overlay } = network
  const ownerOf = (label: string): string | undefined => network.name(label)?.owner
  const isSigned = createSecretCheck(ownerOf)
  const seal = {
    seal: (text: Uint8Array) => overlay.seal(overlay.peer, text, secretsPurpose),
    open: (box: Uint8Array) => overlay.openSealed(box, secretsPurpose),
  }
  const store = withSecrets(await openValueStore(context, overlay.sign, ownerOf), seal, isSigned)
  const edgesOf = edgesBy(admission, network, settings['edge.suffix'])
  const channel = createChannel(
    network,
    (site, peer, kind) => mayHandOver(site, kind) || edgesOf(site).some(edge => edge.peer === peer),
  )
  const formerHomes = await openStateFile(
    join(context.folder, 'former-homes.json'),
    { parse: parseIncomplete, text: () => formatIncomplete(values.incompleteSites()) },
    context.log,
  )
  const values = new ReplicatedValues({
    formerHomes: { restored: formerHomes.restored, onChange: formerHomes.write },
    store,
    self: overlay.peer,
    now: Date.now,
    edgesOf: site => edgesOf(site).map(({ peer }) => peer),
    rttMs: peer => overlay.rttMs(peer),
    onReplaced: () => copySoon(),
    ask: askerOver(network, channel),
  })
  context.stack.defer(() => formerHomes.close())
  const copySoon = copyWhenEdgesChange(context, network, values, admission.zones)
  admission.onZoneReplaced((label, before) => {
    const host = `${label}.${settings['edge.suffix']}`
    const wasNamed = createEdgeAuthorization(
      () => (before === undefined ? [] : [before]),
      () => true,
    )
    const edges = network.liveEdges().filter(edge => wasNamed(host, edge))
    for (const site of sitesOf(label))
      values.admissionChanged(
        site,
        edges.map(({ peer }) => peer),
      )
    copySoon()
  })
  const secrets = createSiteSecrets(values, isSigned, Date.now)
  return { store, values, secrets, edgesOf, routes: valueRoutes(channel, values) }
}

/** Secrets stay with fewer edges than values: none before the owner's zone is known, and only in their countries. */
function edgesBy({ zones, isPending, admittedTo }: Admission, network: Network, suffix: string) {
  const isNamedInDns = createEdgeAuthorization(zones, () => true)
  return (site: string): readonly LiveEdge[] => {
    const label = labelOfValues(site)
    const host = `${label}.${suffix}`
    const named = network.liveEdges().filter(edge => isNamedInDns(host, edge))
    if (!isSecretSite(site)) return named
    const admitted = admittedTo(label)
    return isPending(host) ? [] : named.filter(edge => admitted?.includes(edge) ?? true)
  }
}

function askerOver(
  network: Network,
  channel: EdgeChannel,
): ConstructorParameters<typeof ReplicatedValues>[0]['ask'] {
  return async (peer, question) => {
    const edge = network.liveEdges().find(one => one.peer === peer)
    if (edge === undefined) throw new Fault('net/unreachable', 'the edge has just left')
    try {
      return await channel.ask(peer, question, async sealed => {
        const request = { ...sealed, timeoutMs: answerMs }
        const { answer, isKeyKept } = await requestEdge<AnswerBody>(edge, valuesPath, request)
        return { answer: Buffer.from(`${answer}`, 'base64'), isKeyKept: isKeyKept === true }
      })
    } catch (cause) {
      if (!isFault(cause) || cause.code === 'store/full') throw cause
      // An edge of an earlier version stores no values, and a dishonest one may answer anything.
      throw new Fault('net/unreachable', cause.message, { cause })
    }
  }
}

function createChannel({ overlay, liveEdges }: Network, serves: ChannelOptions['serves']): EdgeChannel {
  const verify = createVerify()
  return new EdgeChannel({
    self: overlay.peer,
    sign: overlay.sign,
    seal: overlay.seal,
    open: overlay.openSealed,
    serves,
    now: Date.now,
    isEdge: peer => liveEdges().some(edge => edge.peer === peer),
    verify(peer, bytes, signature) {
      try {
        return verify(publicKeyOf(peer), bytes, signature)
      } catch (error) {
        if (isFault(error)) return false
        throw error
      }
    },
  })
}

function valueRoutes(channel: EdgeChannel, values: ReplicatedValues): Routes {
  return {
    [`POST ${valuesPath}`]: {
      bytesMax: messageBytesMax,
      async answer({ fields, body }) {
        const authorization = fieldValue(fields, 'authorization') ?? ''
        const bytes = await collect(body, messageBytesMax)
        const { answer, isKeyKept } = await channel.respond(authorization, bytes, question =>
          values.answer(question),
        )
        const json: AnswerBody = { answer: Buffer.from(answer).toString('base64'), isKeyKept }
        return { status: 200, json }
      },
    },
  }
}

/**
 * Some seconds after a change, because edges that restart come back. Nothing is copied while nothing changes. Returns a
 * function that copies as after a change.
 */
function copyWhenEdgesChange(
  { log, stack }: EdgeContext,
  network: Network,
  values: ReplicatedValues,
  zones: Admission['zones'],
): () => void {
  let cancel: (() => void) | undefined
  let hasEnded = false
  let delayMs = copyDelayMs
  const logBug = (error: unknown): void => {
    if (!hasEnded) log.error({ err: error }, 'copying the values of sites failed')
  }
  const copy = async (): Promise<void> => {
    cancel = undefined
    try {
      if (await values.copyToNewHomes()) return
      // An edge that refuses the values, or is gone, is queried less and less often.
      delayMs = Math.min(2 * delayMs, copyDelayMsMax)
      wait()
    } catch (error) {
      logBug(error)
    }
  }
  const wait = (): void => {
    if (!hasEnded) cancel ??= realClock.after(delayMs, () => void copy())
  }
  const schedule = (): void => {
    if (delayMs > copyDelayMs) {
      cancel?.()
      cancel = undefined
      delayMs = copyDelayMs
    }
    wait()
  }
  network.onChange(schedule)
  // A zone that admits other edges is read and validated only after that change.
  let known = zones()
  const followZones = async (): Promise<void> => {
    const before = known
    known = zones()
    if (known !== before) schedule()
  }
  stack.defer(startInterval(copyDelayMs, followZones, logBug, realClock))
  schedule()
  stack.defer(async () => {
    hasEnded = true
    cancel?.()
  })
  return schedule
}
