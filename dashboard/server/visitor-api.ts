// Requests of a visitor who signs in: who they are, the folder that they want to publish, what it costs, and actions
// with their wallet.

import { Readable } from 'node:stream'
import { utf8 } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { readAs } from '../../base/io/key-proofs.ts'
import { deniedByTeam, readRights } from '../../client/access/rights.ts'
import type { GateOptions } from '../../client/gate/gate.ts'
import { liveContenthash } from '../../client/gate/live-site.ts'
import { findNetwork } from '../../client/io/find-network.ts'
import { addressesOf, type Network } from '../../client/network/network-profile.ts'
import { openToRead } from '../../client/network/open-to-read.ts'
import { siteLabel } from '../../client/project/read-project.ts'
import { planPublication } from '../../client/publish/dry-run.ts'
import type { OpenWallet } from '../../client/wallet/chain-access.ts'
import { openNetworkChain } from '../../client/wallet/network-chain.ts'
import { isWorthNoting } from '../../content/io/scan-folder.ts'
import { json } from '../../edge/json-response.ts'
import { collectJson } from '../../edge/semantics/body.ts'
import { fieldValue, type IngressRequest, type IngressResponse } from '../../edge/semantics/message.ts'
import { Members } from '../../registry-contract/built-in/io/members.ts'
import { viewsAt } from '../../registry-contract/io/contract-signatures.ts'
import { readTeam } from '../../registry-contract/io/read-team.ts'
import { nameOf } from '../../registry-contract/names/rights.ts'
import { policyFile } from '../../resolver/selection/edge-policy.ts'
import type { WalletAnswer } from '../overviews/action-events.ts'
import type { PlanOverview, TeamRights, VisitorOverview } from '../overviews/network-overview.ts'
import type { Action } from './action-context.ts'
import { type Fields, keyOf } from './action-context.ts'
import type { DashboardOptions } from './dashboard-options.ts'
import { PageRequests } from './event-stream.ts'
import { findLocalWallet, type UnlockedWallet, unlockWallet } from './local-wallet.ts'
import { joinAsGuest, requireInvitation } from './member-key.ts'
import { readMembership } from './membership.ts'
import type { NetworkAnswers } from './network-api.ts'
import { ownEdges, serversOf } from './own-servers.ts'
import { SignIn, sharedMs, type Visitor } from './sign-in.ts'
import { ReceivedFolders } from './uploaded-folders.ts'
import { actions } from './wallet-actions.ts'

const jsonBytesMax = 100_000
/** An action may carry a stored value of 1 MiB, whose characters JSON may escape. */
const actionBytesMax = 8 * 1024 * 1024

/** An action that only reads does not ask the wallet in a browser, and so reads without authentication. */
const noWallet: OpenWallet = () => Promise.reject(new Fault('wallet/refused', 'no key has signed in'))

function requireUploader(rights: TeamRights | null): void {
  if (rights?.role === 'viewer') throw deniedByTeam('a viewer may not publish')
}

export class VisitorRoutes implements AsyncDisposable {
  readonly #findNetwork: () => Promise<Network>
  readonly #options: DashboardOptions
  readonly #signIn: SignIn
  readonly #folders: ReceivedFolders
  readonly #requests = new PageRequests()
  readonly #onAction: () => void
  readonly #actions: Readonly<Record<string, Action>>
  #isUnlocking = false
  #isPrivate: boolean | undefined

  /** `onAction` is called after each action. */
  constructor(
    findNetwork: () => Promise<Network>,
    options: DashboardOptions,
    network: NetworkAnswers,
    onAction: () => void,
  ) {
    this.#findNetwork = findNetwork
    this.#options = options
    // Uploads at the address of a team take the disk of a server.
    this.#folders = new ReceivedFolders(options.isTeamAddress ? { bytesMax: 5e8 } : {})
    // All visitors share the list of members.
    this.#signIn = new SignIn(() => readAs(undefined, () => readMembership(options)))
    this.#onAction = onAction
    // A key in the page signs only during an action, so these two reads are actions too.
    this.#actions = {
      ...actions,
      site: (context, { name }) => network.site(`${name}`, keyOf(context) ?? noWallet),
      plan: (context, fields) => this.#plan({ ...context.visitor, openWallet: keyOf(context) }, fields),
    }
  }

  /** Returns the member's account if it is limited to named sites. Faults: wallet/refused, chain/*. */
  async requireMember({ fields, receivedAt }: IngressRequest): Promise<string | undefined> {
    const authorization = fieldValue(fields, 'authorization')
    const { address } = await this.#signIn.memberOf(authorization, receivedAt, sharedMs)
    const rights = await this.#signIn.rightsOf(authorization, receivedAt, sharedMs)
    return rights?.sites === 'all' ? undefined : address
  }

  /** As `SignIn.viewOf`. Faults: config/*. */
  async viewOf({ fields, receivedAt }: IngressRequest): Promise<string | undefined> {
    this.#isPrivate ??= (await addressesOf(await findNetwork(this.#options))).builtIn !== undefined
    return this.#isPrivate ? this.#signIn.viewOf(fieldValue(fields, 'authorization'), receivedAt) : undefined
  }

  /** Faults as the actions, and `wallet/refused` without a sign-in. */
  async answer(request: IngressRequest, { pathname, searchParams }: URL): Promise<IngressResponse> {
    const { method, fields, receivedAt: now, body } = request
    const host = fieldValue(fields, 'host') ?? ''
    const authorization = fieldValue(fields, 'authorization')
    const signedIn = (ageMaxMs = 0): Promise<Visitor> => this.#signIn.memberOf(authorization, now, ageMaxMs)
    const rights = (ageMaxMs = 0) => this.#signIn.rightsOf(authorization, now, ageMaxMs)
    const sent = async (bytesMax = jsonBytesMax): Promise<Fields> => {
      const value = await collectJson(body, bytesMax)
      return typeof value === 'object' && value !== null ? (value as Fields) : {}
    }
    switch (`${method} ${pathname}`) {
      case 'POST /sign-in/text': {
        const { chainId, suffix } = await addressesOf(await findNetwork(this.#options))
        const { address } = await sent()
        const isSecure = this.#options.isTeamAddress
        return json(200, this.#signIn.prompt({ address: `${address}`, host, isSecure, chainId, suffix, now }))
      }
      case 'POST /sign-in': {
        const { nonce, signature, invitation, hasPageKey } = await sent()
        await using chain = await openNetworkChain(this.#options)
        const answer = {
          nonce: `${nonce}`,
          signature: `${signature}`,
          host,
          now,
          hasPageKey: hasPageKey === true,
          requireInvited:
            typeof invitation === 'string' ? () => requireInvitation(chain, invitation) : undefined,
        }
        return json(200, await this.#signIn.confirm(answer, viewsAt(chain.rpc)))
      }
      case 'POST /do/join': {
        const visitor = this.#signIn.visitorOf(authorization, now)
        const guest = await sent()
        return this.#requests.respond(visitor.address, request.signal, page =>
          joinAsGuest(this.#options, keyOf({ visitor, page }) ?? noWallet, guest),
        )
      }
      case 'GET /local-wallet':
        return json(200, await findLocalWallet(this.#options))
      case 'POST /sign-in/local': {
        const { passphrase = '' } = await sent()
        const unlocked = await this.#unlock(`${passphrase}`)
        await this.#signIn.requireNotRemoved(unlocked.address, now)
        return json(200, this.#signIn.admit({ ...unlocked, isLocal: true }, now))
      }
      case 'GET /visitor':
        return json(200, await this.#visitor(await signedIn(), await rights(sharedMs)))
      case 'GET /rights':
        return json(200, await rights(sharedMs))
      case 'POST /sign-out':
        this.#signIn.visitorOf(authorization, now)
        return json(200, this.#signIn.signOut(authorization))
      case 'POST /folder':
        requireUploader(await rights())
        return json(200, { id: await this.#folders.begin((await signedIn(sharedMs)).address) })
      case 'PUT /folder': {
        const { folder: id, path = '' } = Object.fromEntries(searchParams)
        requireUploader(await rights(sharedMs))
        const { address } = await signedIn(sharedMs)
        using watch = this.#signIn.watch(authorization, requireUploader)
        return json(200, await this.#folders.add({ account: address, id }, path, body, watch.signal))
      }
      case 'POST /wallet': {
        // A guest signs before it is a member. All other actions watch the membership themselves.
        const { address } = this.#signIn.visitorOf(authorization, now)
        return json(200, this.#requests.answer((await sent()) as unknown as WalletAnswer, address))
      }
    }
    const name = pathname.replace(/^\/do\//, '')
    if (method !== 'POST' || !Object.hasOwn(this.#actions, name))
      throw new Fault('input/invalid', `there is nothing at ${pathname}`)
    const visitor = await signedIn()
    const [given, network] = await Promise.all([sent(actionBytesMax), this.#findNetwork()])
    const context = { network, options: this.#options, visitor, folders: this.#folders }
    const watch = this.#signIn.watch(authorization)
    try {
      return this.#requests.respond(
        visitor.address,
        AbortSignal.any([request.signal, watch.signal]),
        async page => {
          using _ = watch
          return await this.#actions[name]!({ ...context, page }, given).finally(this.#onAction)
        },
      )
    } catch (error) {
      watch[Symbol.dispose]()
      throw error
    }
  }

  /** Each check takes 128 MiB and half a second, so there is one at a time. */
  async #unlock(passphrase: string): Promise<UnlockedWallet> {
    if (this.#isUnlocking) throw new Fault('net/limited', 'Another passphrase is being checked.')
    this.#isUnlocking = true
    try {
      return await unlockWallet(this.#options, passphrase)
    } finally {
      this.#isUnlocking = false
    }
  }

  async #visitor(visitor: Visitor, rights: TeamRights | null): Promise<VisitorOverview> {
    const { address, isLocal = false } = visitor
    await using chain = await openNetworkChain(this.#options)
    const { addresses, reader } = chain
    const [edges, { eth, inxt }, servers, members, team] = await Promise.all([
      ownEdges(chain, address),
      chain.balancesOf(address),
      serversOf(visitor, this.#options),
      addresses.builtIn ? new Members(reader, addresses).list() : [],
      readTeam(chain.rpc, addresses),
    ])
    const people = team?.people
    const known = people
      ? [...people.members(), ...people.devices.all(), ...people.keys(), ...people.deployKeys()]
      : []
    return {
      address,
      member: people?.memberOf(address) ?? address,
      ethWei: `${eth}`,
      inxtWei: `${inxt}`,
      edges: edges.flatMap(({ addresses: [first] }) => first ?? []),
      servers: servers.map(server => server.address),
      isLocal,
      members: Object.fromEntries(members.map(({ account, name }) => [account, name])),
      names: Object.fromEntries(known.map(({ account }) => [account, nameOf(people, account)])),
      rights,
    }
  }

  async #plan(
    { address: account, isLocal, openWallet = noWallet }: Visitor,
    { name: typed, folder: id, edgeRules, isEncrypted, makePublic: isPublic }: Fields,
  ): Promise<PlanOverview> {
    const name = await siteLabel(typeof typed === 'string' ? typed : '')
    if (typeof edgeRules === 'string' && edgeRules !== '')
      await this.#folders.add({ account, id }, policyFile, Readable.from([utf8(edgeRules)]))
    // The plan is for the plain files, also if they will be encrypted.
    const makePublic = isEncrypted === true || isPublic === true
    // The plan shows what the gate has found, and the publication asks.
    const findings: string[] = []
    const askToAllow: GateOptions['askToAllow'] = async ({ details = [] }) => {
      findings.push(...details)
      return true
    }
    const request = { network: await this.#findNetwork(), name, makePublic, openWallet, askToAllow }
    await using chain = await openToRead(request.network, openWallet)
    const rights = await readRights(chain, name)
    const plan = await this.#folders.use({ account, id, isLocal }, sent =>
      planPublication({ ...request, ...sent }, true, account),
    )
    const { files, bytes, ownership, changes, gasWei, rentWei, skipped, foldersWithoutIndex, ruleNotes } =
      plan
    return {
      name,
      files,
      bytes,
      ownership,
      ...(plan.refusal !== undefined && { refusal: plan.refusal }),
      gasWei: `${gasWei}`,
      rentWei: `${rentWei}`,
      comparedWith: rights.isFree ? null : liveContenthash(rights),
      changes,
      skipped: skipped.filter(isWorthNoting).map(({ path }) => path),
      foldersWithoutIndex,
      ruleNotes: [...findings, ...ruleNotes],
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#folders[Symbol.asyncDispose]()
  }
}
