// Reads and changes the webhook and the heartbeat of a private network. The URLs travel over the encrypted channel.

import { isEdgeFailure } from '../../base/api/response.ts'
import { Fault } from '../../base/fault.ts'
import { callEdge, type EdgeEndpoint } from '../../base/io/edge-client.ts'
import { isPrivateNetwork } from '../../registry-contract/deployment/known-chains.ts'
import { allSites, notificationsRoot } from '../../registry-contract/signed/upload-grant.ts'
import {
  isReceiverUrl,
  type NotificationChange,
  type Notifications,
  notificationApi,
  type WebhookFormat,
} from '../../services/notifications/api.ts'
import { type Signer, signedGrant } from '../access/signed-grant.ts'
import { askInTurn } from '../edges/ask-in-turn.ts'
import { edgesInRegistry } from '../edges/registry-from-edges.ts'
import { PrivateEdges } from '../io/private-edges.ts'
import { type SignedRequest, withWallet } from '../operations/signed-request.ts'
import type { OpenChain } from '../wallet/chain-access.ts'

/** Longer than the expected clock skew. */
const grantMs = 10 * 60_000
/** An edge waits for two attempts, and then for the other edges. */
const timeoutMs = 40_000

/** Fault input/invalid, which does not quote the text. */
export function receiverUrl(typed: string): string {
  if (isReceiverUrl(typed)) return typed
  throw new Fault('input/invalid', 'the URL must begin with https:// or http://, and have no spaces')
}

export function formatOf(url: string): WebhookFormat {
  const { hostname, pathname } = new URL(url)
  if (/(^|\.)discord(app)?\.com$/.test(hostname)) return pathname.endsWith('/slack') ? 'slack' : 'discord'
  if (/^hooks\.slack(-gov)?\.com$/.test(hostname)) return 'slack'
  return hostname.startsWith('ntfy.') ? 'ntfy' : 'json'
}

export interface NotificationRequest extends SignedRequest {
  /** URL notified of each problem. Null removes it; undefined keeps it. */
  readonly webhook?: string | null | undefined
  /** By default, the format follows from the URL of the webhook. */
  readonly format?: WebhookFormat | undefined
  /** URL requested once a minute. Null removes it; undefined keeps it. */
  readonly heartbeat?: string | null | undefined
}

export interface NotificationState extends Notifications {}

/** Returns the receivers and the reported problems. Faults: input/invalid, access/denied, net/unreachable. */
export function readNotifications(request: SignedRequest): Promise<NotificationState> {
  return withWallet(request, (chain, wallet) =>
    askAnEdge(chain, wallet, (edge, authorization) =>
      callEdge(edge, notificationApi.show, { authorization, timeoutMs }),
    ),
  )
}

/** Sets or removes receivers. An edge tries each new URL first. Faults as `readNotifications`. */
export async function changeNotifications(request: NotificationRequest): Promise<NotificationState> {
  const { webhook, heartbeat, format } = request
  const body: NotificationChange = {
    webhook:
      typeof webhook === 'string'
        ? { url: receiverUrl(webhook), format: format ?? formatOf(webhook) }
        : webhook,
    heartbeat: typeof heartbeat === 'string' ? { url: receiverUrl(heartbeat) } : heartbeat,
  }
  return await withWallet(request, (chain, wallet) =>
    askAnEdge(chain, wallet, (edge, authorization) =>
      callEdge(edge, notificationApi.change, { authorization, body, timeoutMs }),
    ),
  )
}

async function askAnEdge(
  chain: OpenChain,
  wallet: Signer,
  ask: (edge: EdgeEndpoint, authorization: string) => Promise<Notifications>,
): Promise<Notifications> {
  if (!isPrivateNetwork(chain.addresses))
    throw new Fault('input/invalid', 'only private networks send notifications', {
      hint: 'Run `inxt doctor` from a timer to watch your sites and your account. For an edge, use Prometheus.',
    })
  const channel = await PrivateEdges.open(chain)
  const terms = { name: allSites, root: notificationsRoot, untilAt: Date.now() + grantMs }
  const authorization = await signedGrant(wallet, { ...terms, holder: channel.holder })
  const edges = await edgesInRegistry(chain)
  return await askInTurn(edges, edge => ask(channel.encrypted(edge), authorization)).catch(async cause => {
    if (!isEdgeFailure(cause)) throw cause
    throw new Fault('net/unreachable', `no edge answers for the notifications: ${cause.message}`, {
      cause,
      hint: '`inxt status` shows the edges.',
    })
  })
}
