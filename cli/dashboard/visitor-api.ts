// Requests of a visitor who signs in: who they are, the folder that they want to publish, what it costs, and actions
// with their wallet.

import { Readable } from 'node:stream'
import { utf8 } from '../../base/bytes.ts'
import { Fault, withoutFault } from '../../base/fault.ts'
import type { WalletAnswer } from '../../client/dashboard/action-events.ts'
import type { PlanOverview, VisitorOverview } from '../../client/dashboard/network-overview.ts'
import type { Network } from '../../client/network-profile.ts'
import { planPublication } from '../../client/publish/dry-run.ts'
import { ignoreFile } from '../../content/io/excluded-files.ts'
import { json } from '../../edge/json-response.ts'
import { collectJson } from '../../edge/semantics/body.ts'
import { fieldValue, type IngressRequest, type IngressResponse } from '../../edge/semantics/message.ts'
import { Members } from '../../registry-contract/built-in/io/members.ts'
import { viewsAt } from '../../registry-contract/io/contract-signatures.ts'
import { policyFile } from '../../resolver/selection/edge-policy.ts'
import { openChainFor } from '../open-chain.ts'
import { siteLabel } from '../project.ts'
import type { Fields } from './action-context.ts'
import type { DashboardOptions } from './dashboard-options.ts'
import { PageRequests } from './event-stream.ts'
import { findLocalWallet, type UnlockedWallet, unlockWallet } from './local-wallet.ts'
import { openMemberKey, readMembers } from './member-key.ts'
import { ownEdges, serversOf } from './own-servers.ts'
import { SignIn, type Visitor } from './sign-in.ts'
import { ReceivedFolders } from './uploaded-folders.ts'
import { actions } from './wallet-actions.ts'

const jsonBytesMax = 100_000
/** An action may carry a stored value of 1 MiB, whose characters JSON may escape. */
const actionBytesMax = 8 * 1024 * 1024
const changesShown = 200
/** An upload has thousands of requests, which share the list of members for this long. */
const uploadCheckMs = 1000

export class VisitorRoutes implements AsyncDisposable {
  readonly #findNetwork: () => Promise<Network>
  readonly #options: DashboardOptions
  readonly #signIn: SignIn
  readonly #folders = new ReceivedFolders()
  readonly #requests = new PageRequests()
  readonly #onAction: () => void
  #isUnlocking = false

  /** `onAction` is called after each action. */
  constructor(findNetwork: () => Promise<Network>, options: DashboardOptions, onAction: () => void) {
    this.#findNetwork = findNetwork
    this.#options = options
    this.#signIn = new SignIn(() => readMembers(options))
    this.#onAction = onAction
  }

  /** On a private network, only members can sign in. */
  async isSignedIn({ fields, receivedAt }: IngressRequest): Promise<boolean> {
    try {
      await this.#signIn.memberOf(fieldValue(fields, 'authorization'), receivedAt, 0)
      return true
    } catch (error) {
      return withoutFault(error) ?? false
    }
  }

  /** Faults as the actions, and `wallet/refused` without a sign-in. */
  async answer(request: IngressRequest, { pathname, searchParams }: URL): Promise<IngressResponse> {
    const { method, fields, receivedAt: now, body } = request
    const host = fieldValue(fields, 'host') ?? ''
    const authorization = fieldValue(fields, 'authorization')
    const signedIn = (ageMaxMs = 0): Promise<Visitor> => this.#signIn.memberOf(authorization, now, ageMaxMs)
    const sent = async (bytesMax = jsonBytesMax): Promise<Fields> => {
      const value = await collectJson(body, bytesMax)
      return typeof value === 'object' && value !== null ? (value as Fields) : {}
    }
    switch (`${method} ${pathname}`) {
      case 'POST /sign-in/text': {
        await using chain = await openChainFor(this.#options)
        const { chainId, suffix } = chain.addresses
        const { address } = await sent()
        return json(200, this.#signIn.prompt({ address: `${address}`, host, chainId, suffix, now }))
      }
      case 'POST /sign-in': {
        const { nonce, signature } = await sent()
        await using chain = await openChainFor(this.#options)
        const answer = { nonce: `${nonce}`, signature: `${signature}`, host, now }
        return json(200, await this.#signIn.confirm(answer, viewsAt(chain.rpc)))
      }
      case 'GET /local-wallet':
        return json(200, await findLocalWallet(this.#options))
      case 'POST /sign-in/local': {
        const { passphrase = '' } = await sent()
        return json(200, this.#signIn.admit({ ...(await this.#unlock(`${passphrase}`)), isLocal: true }, now))
      }
      case 'POST /sign-in/member':
        return json(200, this.#signIn.admit(await openMemberKey(this.#options, await sent()), now))
      case 'GET /visitor':
        return json(200, await this.#visitor(await signedIn()))
      case 'POST /sign-out':
        this.#signIn.visitorOf(authorization, now)
        return json(200, this.#signIn.signOut(authorization))
      case 'POST /folder':
        return json(200, { id: await this.#folders.begin((await signedIn()).address) })
      case 'PUT /folder': {
        const { folder: id, path = '' } = Object.fromEntries(searchParams)
        const { address } = await signedIn(uploadCheckMs)
        return json(200, await this.#folders.add({ account: address, id }, path, body))
      }
      case 'POST /wallet': {
        const { address } = await signedIn()
        return json(200, this.#requests.answer((await sent()) as unknown as WalletAnswer, address))
      }
      case 'POST /plan':
        return json(200, await this.#plan(await signedIn(), await sent()))
    }
    const name = pathname.replace(/^\/do\//, '')
    if (method !== 'POST' || !Object.hasOwn(actions, name))
      throw new Fault('input/invalid', `there is nothing at ${pathname}`)
    const visitor = await signedIn()
    const [given, network] = await Promise.all([sent(actionBytesMax), this.#findNetwork()])
    const context = { network, options: this.#options, visitor, folders: this.#folders }
    const left = AbortSignal.any([request.signal, visitor.signedOut.signal])
    return this.#requests.respond(visitor.address, left, page =>
      actions[name]!({ ...context, page }, given).finally(this.#onAction),
    )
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

  async #visitor(visitor: Visitor): Promise<VisitorOverview> {
    const { address, isLocal = false } = visitor
    await using chain = await openChainFor(this.#options)
    const { addresses, reader } = chain
    const [edges, { eth, inxt }, servers, members] = await Promise.all([
      ownEdges(chain, address),
      chain.balancesOf(address),
      serversOf(visitor, this.#options),
      addresses.builtIn ? new Members(reader, addresses).list() : [],
    ])
    return {
      address,
      ethWei: `${eth}`,
      inxtWei: `${inxt}`,
      edges: edges.flatMap(({ addresses: [first] }) => first ?? []),
      servers: servers.map(server => server.address),
      isLocal,
      members: Object.fromEntries(members.map(({ account, name }) => [account, name])),
    }
  }

  async #plan(
    { address: account, isLocal }: Visitor,
    { name: typed, folder: id, edgeRules, isEncrypted, makePublic: isPublic }: Fields,
  ): Promise<PlanOverview> {
    const name = await siteLabel(typeof typed === 'string' ? typed : '')
    if (typeof edgeRules === 'string' && edgeRules !== '')
      await this.#folders.add({ account, id }, policyFile, Readable.from([utf8(edgeRules)]))
    // The plan is for the plain files, also if they will be encrypted.
    const makePublic = isEncrypted === true || isPublic === true
    const request = { network: await this.#findNetwork(), name, makePublic }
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
      gasWei: `${gasWei}`,
      rentWei: `${rentWei}`,
      changes: changes.slice(0, changesShown),
      changed: changes.length,
      skipped: skipped.flatMap(({ path }) => (path === ignoreFile ? [] : path)).slice(0, changesShown),
      foldersWithoutIndex,
      ruleNotes,
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#folders[Symbol.asyncDispose]()
  }
}
