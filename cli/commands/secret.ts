// `inxt secret`: values for the functions of a site that only the edges of the site can read.

import { publisherApi } from '../../base/api/publisher.ts'
import { utf8 } from '../../base/bytes.ts'
import { Fault, isFault, withoutFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { readTextFile } from '../../base/io/file.ts'
import { timeAfter } from '../../base/ordered-time.ts'
import { parseSecretFile } from '../../base/text/secret-file.ts'
import { askInTurn } from '../../client/ask-in-turn.ts'
import { admittedEdges } from '../../client/edges-of-site.ts'
import { PrivateEdges } from '../../client/io/private-edges.ts'
import { cidOf } from '../../client/publish/point-name.ts'
import { copiesNeeded } from '../../client/publish/store-copies.ts'
import { requireRight } from '../../client/rights.ts'
import { signedGrant } from '../../client/signed-grant.ts'
import { sealBox } from '../../overlay/io/sealed-box.ts'
import { publicKeyOf } from '../../overlay/peer-id.ts'
import { isPrivateNetwork } from '../../registry-contract/deployment/known-chains.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { secretsRoot } from '../../registry-contract/signed/upload-grant.ts'
import { isEnvName } from '../../services/functions/options-file.ts'
import {
  laterTimeIn,
  previewMark,
  secretBytesMax,
  secretsPurpose,
  secretText,
} from '../../services/functions/site-secret.ts'
import { canAsk, currentCaller, readInput } from '../command-caller.ts'
import { askYesOrNo } from '../cost-confirmation.ts'
import { type AccountOptions, findEdges, openChainFor } from '../open-chain.ts'
import { promptSecret } from '../passphrase-prompt.ts'
import { openPrivateWay } from '../private-way.ts'
import { siteLabel } from '../project.ts'
import { createTerminal, printJson, printWarning } from '../terminal.ts'

type SecretOptions = AccountOptions & { json: boolean; yes?: boolean; preview?: boolean; copies?: number }

const readersOf = (name: string, { preview }: SecretOptions): string =>
  `the ${preview ? 'previews' : 'functions'} of ${name}`

const grantMs = 60_000
const timeoutMs = 10_000
/** A third signature is needed only if somebody else changes the same secret meanwhile. */
const signaturesMax = 3

/** The value comes from standard input, or from a prompt on a terminal: as an argument, other users could see it. */
export async function secretSet(
  key: string,
  typed: string | undefined,
  options: SecretOptions,
): Promise<void> {
  requireKey(key)
  const name = await siteLabel(typed)
  await change(name, options, async hasStrangers => {
    if (hasStrangers) await warnOfReaders(name, options)
    const value =
      process.stdin.isTTY && currentCaller() === undefined
        ? await promptSecret(`Value of ${key}: `)
        : (await readInput()).replace(/\r?\n$/, '')
    requireValue(key, value)
    return { [key]: value }
  })
  if (options.json) return printJson({ name, key })
  createTerminal().line(`Within ten seconds, ${readersOf(name, options)} read it as env.${key}.`)
}

/** Sets all values of a file such as `.dev.vars` or `.env`. */
export async function secretImport(
  file: string,
  typed: string | undefined,
  options: SecretOptions,
): Promise<void> {
  const all = Object.entries(parseSecretFile(await readTextFile(file), file))
  for (const [key] of all.filter(([, value]) => value === '')) printWarning(`${key} is empty, and is not set`)
  const values = Object.fromEntries(all.filter(([, value]) => value !== ''))
  const keys = Object.keys(values)
  if (keys.length === 0) throw new Fault('input/invalid', `${file} has no line such as API_KEY=value`)
  for (const key of keys) {
    requireKey(key)
    requireValue(key, values[key]!)
  }
  const name = await siteLabel(typed)
  await change(name, options, async hasStrangers => {
    if (hasStrangers) await warnOfReaders(name, options)
    return values
  })
  if (options.json) return printJson({ name, keys })
  createTerminal().line(`Within ten seconds, ${readersOf(name, options)} read ${keys.join(', ')} in env.`)
}

/** A script cannot answer a question, so it only gets the warning. Fault input/declined without consent. */
async function warnOfReaders(name: string, { yes }: SecretOptions): Promise<void> {
  printWarning(
    `All edges of this network may serve ${name}, so all their operators can read its secrets.\n` +
      'A zone of your own admits only the edges that you choose (docs/publishing/functions.md).',
  )
  if (yes || !canAsk() || (await askYesOrNo('Send the secret?'))) return
  throw new Fault('input/declined', 'The secret was not sent.')
}

function requireValue(key: string, value: string): void {
  // Reading has replaced bytes of another encoding by this character.
  if (value.includes('\ufffd')) throw new Fault('input/invalid', `the value of ${key} is not in UTF-8`)
  const bytes = Buffer.byteLength(value)
  if (bytes === 0 || bytes > secretBytesMax)
    throw new Fault(
      'input/invalid',
      `the value of ${key} has ${bytes} bytes; it must have 1 to ${secretBytesMax}`,
    )
}

export async function secretRemove(
  key: string,
  typed: string | undefined,
  options: SecretOptions,
): Promise<void> {
  requireKey(key)
  const name = await siteLabel(typed)
  await change(name, options, async () => ({ [key]: null }))
  if (options.json) printJson({ name, key })
  else createTerminal().line(`Within ten seconds, ${readersOf(name, options)} no longer have ${key}.`)
}

export async function secretList(typed: string | undefined, options: SecretOptions): Promise<void> {
  const name = await siteLabel(typed)
  await using stack = new AsyncDisposableStack()
  const { edges, wallet, holder } = await openPrivateWay(options, stack)
  const authorization = await signedGrant(wallet, {
    name,
    root: secretsRoot,
    untilAt: Date.now() + grantMs,
    holder,
  })
  const { secrets } = await askInTurn(edges, edge =>
    callEdge(edge, publisherApi.secretNames, { params: { name }, authorization, timeoutMs }),
  )
  if (options.json) return printJson({ name, secrets })
  const terminal = createTerminal()
  if (secrets.length === 0) terminal.line(`${name} has no secrets.`)
  else
    terminal.table(
      ['secret', 'set at'],
      secrets.map(({ key, at }) => [key, new Date(at).toISOString()]),
    )
}

function requireKey(key: string): void {
  if (!isEnvName(key))
    throw new Fault('input/invalid', `${JSON.stringify(key)} cannot be the name of a secret`, {
      hint: 'Use letters, digits and "_", such as API_KEY. KV and ASSETS are taken.',
    })
}

/** Faults: name/taken, net/unreachable, secret/refused, chain/*, wallet/*. */
async function change(
  name: string,
  options: SecretOptions,
  valuesFor: (hasStrangers: boolean) => Promise<Readonly<Record<string, string | null>>>,
): Promise<void> {
  const { edges: live } = await findEdges(options)
  await using chain = await openChainFor(options)
  const [{ zonehash }, wallet] = await Promise.all([
    readName(chain.reader, chain.addresses, name),
    chain.openWallet(),
  ])
  await requireRight(chain, wallet.address, 'secrets', name)
  await using channel = await PrivateEdges.open(chain)
  const [admitted, proofs] = await Promise.all([
    admittedEdges(chain, live, name, cidOf(zonehash)),
    Promise.all(live.map(edge => channel.prove(edge).catch(withoutFault))),
  ])
  // An earlier edge would drop a secret that names its network.
  const network = proofs.some(proof => proof?.isEarlier) ? undefined : channel.holder.network
  const copies = copiesNeeded(live.length, options.copies)
  const send = async (key: string, value: string | null, at: number): Promise<void> => {
    const secret = { key, value, at, network }
    const signature = await wallet.sign(secretText(name, secret))
    const message = utf8(JSON.stringify({ ...secret, signature, copies }))
    await askInTurn(admitted.edges, async ({ addresses: [address = ''], httpPort }) => {
      const { peer, isEarlier } = await channel.prove({ address })
      const edge = isEarlier ? { address, httpPort } : channel.encrypted({ address, httpPort })
      const body = sealBox(message, publicKeyOf(peer), secretsPurpose)
      return callEdge(edge, publisherApi.setSecret, { params: { name }, body, timeoutMs })
    })
  }
  const hasStrangers = admitted.isOpen && !isPrivateNetwork(chain.addresses)
  for (const [key, value] of Object.entries(await valuesFor(hasStrangers)))
    for (let at: number | undefined = Date.now(), signatures = 1; at !== undefined; signatures++)
      at = await send(options.preview ? previewMark + key : key, value, at).then(
        () => undefined,
        error => {
          const later = isFault(error, 'secret/refused') ? laterTimeIn(error.message) : undefined
          if (later === undefined || signatures === signaturesMax) throw error
          return timeAfter([later], Date.now())
        },
      )
}
