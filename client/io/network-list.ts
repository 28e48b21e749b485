// The networks that a user has added, one profile each in the user's settings folder, and the one in use.

import { readdir, rm } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { fileText } from '../../base/bytes.ts'
import { Fault, isFault, withoutFault } from '../../base/fault.ts'
import { fromEnvironment, keyVariable, settingsFolder } from '../../base/io/environment-variables.ts'
import { errorCodeOf, fileLimits, readTextFile, writeWhole } from '../../base/io/file.ts'
import { createHttpClient } from '../../base/io/http-client.ts'
import { isEdgeUrls } from '../../registry-contract/built-in/edge-urls.ts'
import type { Addresses } from '../../registry-contract/deployment/contract-addresses.ts'
import {
  addressesOf,
  type Network,
  type OwnNetwork,
  ownProfileText,
  parseProfile,
  profileName,
  readNetwork,
  withOwnRpc,
} from '../network/network-profile.ts'

/** Path at which a domain publishes its network's profile (RFC 8615). */
const wellKnownPath = '/.well-known/inxt-network.json'
const fetchMs = 20_000
/** The devnet in the folder `.inxt`, which needs no profile. */
export const devnetName = 'devnet'

const profileFile = (name: string): string => join(settingsFolder(), 'networks', `${name}.json`)
const currentFile = (): string => join(settingsFolder(), 'network')
/** Names the folder of the devnet that was started last. */
const devnetFile = (): string => join(settingsFolder(), 'devnet')

/** The names of all added networks. */
export async function listNetworks(): Promise<string[]> {
  const files = await readdir(join(settingsFolder(), 'networks')).catch(() => [])
  return files.flatMap(file => (file.endsWith('.json') ? [file.slice(0, -5)] : [])).sort()
}

/** Returns undefined if the user has chosen none. */
export async function currentNetwork(): Promise<string | undefined> {
  const name = (await readTextFile(currentFile()).catch(() => '')).trim()
  return name === '' || name === devnetName ? undefined : name
}

/** Lets `openDevnet` find the devnet in this folder from every other one. */
export function rememberDevnet(folder: string): Promise<void> {
  return writeWhole(devnetFile(), `${resolve(folder)}\n`)
}

/** The devnet in `folder`; without one, the devnet that runs elsewhere. Faults: config/unreadable, state/broken. */
export async function openDevnet(folder: string): Promise<Network> {
  try {
    return await readNetwork(folder)
  } catch (error) {
    const other = (await readTextFile(devnetFile()).catch(() => '')).trim()
    const running = other === '' ? undefined : await readNetwork(other).catch(() => undefined)
    if (!isFault(error, 'config/unreadable')) throw error
    if (running !== undefined && isRunning(running.chainPid)) return running
    if (fromEnvironment(keyVariable) === '')
      throw new Fault('config/unreadable', 'no network is selected', {
        meaning: `${keyVariable} is empty, as when a CI job does not get its secret.`,
        hint: 'Store a token from `inxt key new` in that secret, and check that this job may read it.',
      })
    const [added] = await listNetworks()
    throw new Fault('config/unreadable', 'no network is selected', {
      meaning: error.cause ? `${error.message}.` : `This user has chosen none, and ${folder} has no devnet.`,
      hint:
        added === undefined
          ? 'Use `inxt network join INVITATION` or `inxt network add URL`, or start one here with `inxt devnet`. ' +
            'On a server, run the command with sudo, after `inxt network create` or `inxt edge join`. ' +
            'If its edge runs without systemd, add --data with its data folder. ' +
            'To replace a lost server from its backup, create no network, and run `sudo inxt edge restore FILE`.'
          : `Run \`inxt network use ${added}\`, or add --network.`,
    })
  }
}

function isRunning(pid: number): boolean {
  try {
    return pid > 0 && process.kill(pid, 0)
  } catch {
    return false
  }
}

/** Fault input/invalid for a name that was not added. */
export async function useNetwork(name: string): Promise<void> {
  const names = [devnetName, ...(await listNetworks())]
  if (!names.includes(name)) {
    throw new Fault('input/invalid', `there is no network ${name}`, {
      hint: `Use one of ${names.join(', ')}.`,
    })
  }
  await writeWhole(currentFile(), `${name}\n`)
}

/**
 * What commands call INXT. A profile may name any token with permits, also one that is worth more than its author says.
 */
export interface PayingToken {
  readonly chainId: number
  readonly address: string
  readonly name: string
}

/**
 * Adds the network of a URL, a file, a devnet's folder or a domain, after a check that its contracts are on its chain.
 * Faults: config/unreadable, state/broken, chain/*, net/unreachable, input/invalid.
 */
export async function addNetwork(
  source: string,
  { name: wanted, rpc }: { readonly name?: string; readonly rpc?: string },
): Promise<{ name: string; network: Network; token: PayingToken }> {
  const profile = await readSource(source)
  const network = withOwnRpc(profile, rpc ?? profile.rpc)
  const addresses = await addressesOf(network)
  const name = requireNetworkName(wanted ?? network.suffix)
  if (addresses.suffix !== network.suffix) {
    const what = `the profile is for .${network.suffix}, its contracts are for .${addresses.suffix}`
    throw new Fault('chain/mismatch', `${source}: ${what}`)
  }
  // Loaded here, because most commands only look a network up.
  const [{ openToRead }, { tokenName }] = await Promise.all([
    import('../network/open-to-read.ts'),
    import('../../registry-contract/io/wallet/pay-with-permit.ts'),
  ])
  await using chain = await openToRead(network)
  const { address } = addresses.contracts.InxtToken
  const token = { address, name: await tokenName(chain.reader, address), chainId: addresses.chainId }
  await saveNetwork(name, { ...network, addresses, walletFile: '' })
  return { name, network, token }
}

/** Throws Fault input/invalid. */
export function requireNetworkName(name: string): string {
  if (/^[a-z0-9][a-z0-9.-]{0,179}$/.test(name) && name !== devnetName) return name
  throw new Fault('input/invalid', `${JSON.stringify(name)} cannot be the name of a network`)
}

export function saveNetwork(name: string, network: OwnNetwork): Promise<void> {
  // The endpoint may contain the user's own key.
  return writeWhole(profileFile(name), ownProfileText(network), { file: 0o600 })
}

/** Removes the profiles that sign with this key, before it is deleted. */
export async function forgetNetworksOf(walletFile: string): Promise<void> {
  for (const name of await listNetworks()) {
    if ((await findLocal(profileFile(name)).catch(withoutFault))?.walletFile !== walletFile) continue
    if ((await currentNetwork()) === name) await rm(currentFile())
    await rm(profileFile(name))
  }
}

/** Returns the file with the user's key for a private network. A new network with the same suffix gets another. */
export function memberKeyFile({ suffix, chainId }: Pick<Addresses, 'suffix' | 'chainId'>): string {
  return join(settingsFolder(), 'members', `${suffix}-${chainId}.json`)
}

/** Reads the profile at a URL, in a file or a devnet's folder, or of a domain. Faults as for `addNetwork`. */
export async function readSource(source: string): Promise<Network> {
  if (isEdgeUrls(source)) return (await import('./follow-network.ts')).profileFromEdges(source)
  if (/^https?:\/\//i.test(source)) {
    const text = await download(source)
    // The address of a start page, as copied from a browser.
    const domain = /^https:\/\/([^/?#]+)\/?$/i.exec(source)?.[1]
    return domain !== undefined && text.trimStart().startsWith('<')
      ? profileAt(domain)
      : parseProfile(text, source)
  }
  const found = await findLocal(source)
  if (found !== undefined) return found
  if (/^([a-z0-9-]+\.)+[a-z][a-z0-9-]*(:\d+)?$/i.test(source) && !source.endsWith('.json'))
    return profileAt(source)
  throw new Fault('config/unreadable', `${source}: there is no such file`, {
    hint: 'Use a URL, a file, or a domain that publishes its network.',
  })
}

/** Returns the profile that a domain publishes. Faults: net/unreachable, state/broken. */
export async function profileAt(domain: string): Promise<Network> {
  const url = `https://${domain}${wellKnownPath}`
  return parseProfile(await download(url), url)
}

/** A file or a devnet's folder. */
async function findLocal(path: string): Promise<Network | undefined> {
  try {
    return parseProfile(await readTextFile(path), path)
  } catch (error) {
    const code = errorCodeOf(error as Error)
    if (code === 'EISDIR') return readNetwork(path)
    if (code === 'ENOENT' || code === 'ENOTDIR') return undefined
    throw error
  }
}

async function download(url: string): Promise<string> {
  const client = createHttpClient({ connectionsMax: 1 })
  try {
    const { status, body } = await client.request(url, { bytesMax: fileLimits.text, totalMs: fetchMs })
    if (status !== 200) throw new Error(`status ${status}`)
    if (body === undefined) throw new Error('the response is too large')
    return fileText(body)
  } catch (cause) {
    // A host with several addresses fails with one error for each, and with an empty message.
    const { message, code } = (
      cause instanceof AggregateError ? cause.errors[0] : cause
    ) as NodeJS.ErrnoException
    // OpenSSL's text for a refused handshake is a dump of its error queue.
    const isRefused = code === 'EPROTO'
    const advice = isRefused
      ? 'A new network may lack its certificate: try again in a minute.'
      : 'Check the address.'
    throw new Fault('net/unreachable', `${url}: ${isRefused ? 'the TLS handshake failed' : message}`, {
      cause,
      meaning: 'The profile of the network could not be downloaded.',
      hint: `${advice} For a network without HTTPS, add a file with the output of \`inxt network show\`.`,
    })
  } finally {
    client.close()
  }
}

/** As `readProfile`, with the present edges of a private network, which an added one saves. Fault chain/disputed. */
export async function openNetwork(nameOrPath: string): Promise<Network> {
  const saved = await readProfile(nameOrPath)
  const { addresses } = saved
  if (addresses?.builtIn === undefined || !isEdgeUrls(saved.rpc)) return saved
  const present = await (await import('./follow-network.ts')).followNetwork(saved, addresses)
  const hasChanged = present.rpc !== saved.rpc || present.block !== saved.block
  if (hasChanged && (await listNetworks()).includes(nameOrPath)) {
    const walletFile = saved.walletFile === memberKeyFile(addresses) ? '' : saved.walletFile
    await saveNetwork(nameOrPath, { ...present, addresses, walletFile }).catch(withoutFault)
  }
  return present
}

/** An added network, a profile or a devnet's folder. Faults: config/unreadable, state/broken. */
export async function readProfile(nameOrPath: string): Promise<Network> {
  if (typeof nameOrPath !== 'string')
    throw new Fault('input/invalid', 'openNetwork needs the name of a network, or the path of its profile', {
      hint: '`inxt network list` shows the names.',
    })
  const isName = /^[a-z0-9][a-z0-9.-]*$/.test(nameOrPath)
  const added = isName ? await findLocal(profileFile(nameOrPath)) : undefined
  const found = added ?? (await findLocal(nameOrPath))
  if (found?.addresses?.builtIn !== undefined)
    return { ...found, walletFile: found.walletFile || memberKeyFile(found.addresses) }
  // Without `publishedRpc`, the endpoints count as the user's own.
  if (found !== undefined) return added === undefined ? found : { publishedRpc: '', ...found }
  const names = await listNetworks()
  throw new Fault('config/unreadable', `there is no network ${nameOrPath}`, {
    meaning: 'This user has added no network of that name, and there is no such file.',
    hint:
      names.length === 0
        ? `Add it with \`inxt network add URL\`, or start a devnet with \`inxt devnet\` (${profileName}).`
        : `Use one of ${names.join(', ')}, or add it with \`inxt network add URL\`.`,
  })
}
