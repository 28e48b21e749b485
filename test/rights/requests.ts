// Tries routes and protocols directly, because a command refuses before the edge has to.
//
// Each function returns the text of the error, or nothing after a success.

import { hash } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Interface } from 'ethers/abi'
import { chainApi } from '../../base/api/chain.ts'
import type { RouteDefinition } from '../../base/api/route.ts'
import { utf8 } from '../../base/bytes.ts'
import { delay } from '../../base/io/clock.ts'
import { requestEdge } from '../../base/io/edge-client.ts'
import { createHttpClient } from '../../base/io/http-client.ts'
import { proofField, proofText } from '../../base/io/key-proofs.ts'
import { keyText, processKey } from '../../base/io/pinned/key-certificate.ts'
import { signedGrant } from '../../client/access/signed-grant.ts'
import type { PrivateEdges } from '../../client/io/private-edges.ts'
import type { OpenChain } from '../../client/wallet/chain-access.ts'
import { recoveryText } from '../../features/stores/api/recovery.ts'
import { sealBox } from '../../overlay/io/sealed-box.ts'
import { publicKeyOf } from '../../overlay/peer-id.ts'
import { parseEdgeUrls } from '../../registry-contract/built-in/edge-urls.ts'
import { inviteCall, newInvitation } from '../../registry-contract/built-in/io/members.ts'
import { claimCalls } from '../../registry-contract/deployment/contract-functions.ts'
import { teamMethod } from '../../registry-contract/io/read-team.ts'
import { setTextCall } from '../../registry-contract/io/text-records.ts'
import { NameTransactions } from '../../registry-contract/io/wallet/name-transactions.ts'
import { createWallet, type Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { childNode } from '../../registry-contract/names/label.ts'
import { readKeyToken } from '../../registry-contract/signed/key-token.ts'
import { ruleChangeText } from '../../registry-contract/signed/rule-change.ts'
import { secretsPurpose, secretText } from '../../registry-contract/signed/site-secret.ts'
import * as grants from '../../registry-contract/signed/upload-grant.ts'
import { ruleApi } from '../../services/rules/api.ts'
import { sendCommand } from '../e2e/cache-load.ts'
import type { TeamNetwork } from '../e2e/team-network.ts'
import { ran } from '../harness/processes.ts'
import type { Caller } from './callers.ts'
import type { Protocol } from './table.ts'

export interface Place {
  readonly network: TeamNetwork
  readonly chain: OpenChain
  readonly channel: PrivateEdges
  /** Live version of `shop`. */
  readonly cid: string
}

const name = 'shop'
const http = createHttpClient({ connectionsMax: 1, idleConnectionMs: 1 })

function walletOf({ chain: { rpc, addresses } }: Place, { token }: Caller): Promise<Wallet> {
  return createWallet({ rpc, chainId: addresses.chainId, key: readKeyToken(token)! })
}

/** The body is valid only where it carries the signature. The edge checks other callers before it reads one. */
export async function tryRoute(place: Place, route: RouteDefinition, caller: Caller) {
  const edge = place.channel.encrypted(place.network.edges[0]!)
  const { body, authorization } = await credentialsFor(place, route, caller)
  const path = route.path
    .replace('<name>', name)
    .replace('<id>', '0'.repeat(32))
    .replace(/\/(trial|migrations|stores|file-keys)\/<root>/, `/$1/${place.cid}`)
  const headers = { ...(authorization && { authorization }), 'content-type': 'application/json' }
  for (;;) {
    const options = { method: route.method, headers, body, bytesMax: 2 ** 20, totalMs: 60_000 }
    const response = await requestEdge(edge, path, options, http)
    if (response.status !== 429) return { status: response.status, text: `${response.body}` }
    await delay(200)
  }
}

/** Sends the proof of the caller's key, and for `root` also a grant. Returns the refusal, or undefined. */
export async function tryWithKey(
  place: Place,
  { method, path }: RouteDefinition,
  caller: Caller,
  root?: string,
) {
  const wallet = await walletOf(place, caller)
  const signed = (id: string, sign: () => Promise<string>): Promise<string> =>
    signedGrants.get(id) ?? signedGrants.set(id, sign()).get(id)!
  const terms = {
    name: grants.allSites,
    untilAt: Date.now() + grants.grantLifeMsMax,
    holder: place.channel.holder,
  }
  const headers = {
    [proofField]: await signed(caller.name, () => wallet.sign(proofText(keyText(processKey())))),
    ...(root && {
      authorization: await signed(`${caller.name} ${root}`, () => signedGrant(wallet, { ...terms, root })),
    }),
  }
  // Only the chain accepts this body, so no other route changes anything.
  const body =
    method === 'GET' ? '' : path === chainApi.rpc.path ? JSON.stringify({ id: 1, method: teamMethod }) : '!'
  const options = { method, headers, body, bytesMax: 2 ** 24, totalMs: 60_000 }
  for (;;) {
    const response = await requestEdge(
      parseEdgeUrls(place.chain.rpc.url)[0]!,
      path.replace(/<\w+>/, name),
      options,
    )
    const text = `${response.body}`
    if (response.status !== 429) return response.status === 403 ? text : undefined
    // A route's own limit comes after the check of a proof, and before that of a grant.
    if (root === undefined && text.includes(path)) return undefined
    await delay(200)
  }
}

const signedGrants = new Map<string, Promise<string>>()

async function credentialsFor(
  place: Place,
  route: RouteDefinition,
  caller: Caller,
): Promise<{ body: string | Uint8Array; authorization?: string }> {
  const { channel, cid, network } = place
  const { address } = network.edges[0]!
  const body = route.method === 'POST' ? '{}' : ''
  if (route.caller === 'purger' || route.caller === 'pinner')
    return { body, authorization: `Bearer ${caller.token}` }
  const wallet = await walletOf(place, caller)
  const at = Date.now()
  if (route.action === 'manage' && route.path === ruleApi.change.path) {
    const removal = { id: '00000000', at, summary: 'block', by: wallet.address.toLowerCase() }
    const signature = await wallet.sign(ruleChangeText(channel.holder.network, name, removal))
    return { body: JSON.stringify({ ...removal, signature }) }
  }
  if (route.action === 'manage' && route.caller === 'signer') {
    const signature = await wallet.sign(recoveryText(channel.holder.network, name, address, at))
    return { body: JSON.stringify({ at, signature }) }
  }
  if (route.action === 'secrets') {
    const secret = { key: 'ROUTE', value: caller.name, at, network: channel.holder.network }
    const message = JSON.stringify({ ...secret, signature: await wallet.sign(secretText(name, secret)) })
    const { peer } = await channel.prove({ address })
    return { body: sealBox(utf8(message), publicKeyOf(peer), secretsPurpose) }
  }
  const roots: Record<string, string> = {
    publish: /\/(trial|migrations|stores)\//.test(route.path) ? grants.smokeTestRoot + cid : cid,
    'publish-previews': cid,
    statistics: grants.statisticsRoot,
    logs: grants.logsRoot,
    secretNames: grants.secretsRoot,
    values: grants.valuesRoot,
    manage: route.path === ruleApi.liftBans.path ? grants.liftBansRoot : grants.signInTestRoot,
    command: grants.commandRoot + hash('sha256', body),
  }
  const terms = {
    name,
    root: route.path === ruleApi.fileKeys.path ? grants.versionsRoot : roots[route.action!]!,
    untilAt: at + grants.grantLifeMsMax,
    holder: channel.holder,
  }
  // An edge limits how many new signatures it checks in a second.
  const id = `${caller.name} ${terms.root}`
  if (!signedGrants.has(id)) signedGrants.set(id, signedGrant(wallet, terms))
  return { body, authorization: await signedGrants.get(id)! }
}

/** Rejects with the refusal. */
export async function tryProtocol(place: Place, protocol: Protocol, caller: Caller): Promise<void> {
  const { addresses } = place.chain
  const { address, dnsPort, redisPort } = place.network.edges[0]!
  const wallet = await walletOf(place, caller)
  switch (protocol) {
    case 'content':
      return void (await new NameTransactions({ wallet, addresses }).setContenthash('spare', '0x'))
    case 'text':
      return void (await wallet.send(setTextCall(addresses, name, 'notice', caller.name)))
    case 'claim': {
      const values = ['shop.test', childNode(addresses.suffixNode, name)]
      const data = new Interface(claimCalls).encodeFunctionData('claim', values)
      return void (await wallet.send({ to: addresses.contracts.DomainClaims!.address, data }))
    }
    case 'invitation':
      return void (await wallet.send(
        inviteCall(addresses.builtIn!.members, newInvitation('publisher', 1, 1)),
      ))
    case 'redis':
      return void (await sendCommand(
        `redis://${name}:${caller.token}@${address}:${redisPort}`,
        'SET',
        'a',
        '1',
      ))
    default: {
      const [key, script] = ['update.key', 'update.txt'].map(file => join(place.network.folder, file))
      await writeFile(key!, caller.tsig!)
      const update = `update add ${caller.name}.shop.test 60 TXT changed`
      await writeFile(script!, `server ${address} ${dnsPort}\nzone shop.test\n${update}\nsend\n`)
      const { code, stdout, stderr } = await ran('nsupdate', ['-k', key!, script!])
      if (code !== 0) throw new Error(stdout + stderr)
    }
  }
}
