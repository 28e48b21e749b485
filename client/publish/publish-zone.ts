// Publishes a signed zone on every live edge, in the same order as a site: validate it as an edge would, upload it,
// wait until two edges store all of it, change the chain, query each edge for the SOA.

import { copyFile, mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { sizeText } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { fileLimits, readWholeFile } from '../../base/io/file.ts'
import { formatCid } from '../../content/dag/cid.ts'
import { scanFolder } from '../../content/io/scan-folder.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import {
  addressesFileName,
  type ValidatedZone,
  validatePublication,
  zoneFileName,
} from '../../resolver/dnssec/validate-publication.ts'
import { nameText } from '../../resolver/wire/name.ts'
import { requireRight } from '../access/rights.ts'
import { type ReplacedRecords, replacedFileName, replacedText } from '../domains/replaced-records.ts'
import { monitorEdges } from '../io/edge-monitor.ts'
import type { NetworkEdge } from '../network/network-profile.ts'
import type { Steps } from '../operations/progress.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { answersWithSerial, awaitEdges, type Resolution } from './confirm-by-dns.ts'
import { hashFiles, type Imported } from './hash-folder.ts'
import { contenthashOf } from './point-name.ts'
import { signGrant, uploadMissingBlocks } from './upload-missing-blocks.ts'

/** The signed files beside the owner's master file. */
export interface ZoneFiles {
  readonly zone: string
  /** File with the presigned addresses, if any. */
  readonly places: string | undefined
  readonly replaced?: ReplacedRecords | undefined
}

export interface ZonePublication {
  readonly zone: string
  readonly name: string
  readonly root: string
  readonly serial: number
  readonly bytes: number
  readonly uploadedTo: string
  readonly holders: readonly string[]
  /** Undefined if the chain did not have to change. */
  readonly transaction: string | undefined
  readonly edges: readonly Resolution[]
}

/** Takes the account from `openOwner`. Faults: publish/*, chain/*, net/unreachable, config/unreadable. */
export async function publishZone(
  files: ZoneFiles,
  name: string,
  at: {
    chain: OpenChain
    account: Account
    live: readonly NetworkEdge[]
    copies: number
    deadlineMs: number
    /** Runs when the files are stored. Returns whether the chain is to name them. */
    point(root: string): Promise<boolean>
    /** Edges do not answer for a domain before its claim is confirmed. */
    isServed: boolean
  },
  steps: Steps,
): Promise<ZonePublication> {
  const { apex, serial, bytes } = await validateFiles(files)
  const { chain, account, live, copies, deadlineMs } = at
  const { wallet, registrar } = account
  using monitor = monitorEdges(live)
  const delivery = { monitor, steps, copies, deadlineMs }
  return await withFolder(files, async imported => {
    const root = formatCid(imported.root)
    const grant = await signGrant(wallet, name, root)
    const { uploadedTo, holders } = await uploadMissingBlocks(delivery, imported, grant)
    const transaction = await steps.step(`point ${name} to this version of its zone`, async () => {
      if (!(await at.point(root))) return undefined
      const zonehash = contenthashOf(imported.root)
      const before = await readName(chain.reader, chain.addresses, name)
      if (before.zonehash.toLowerCase() === zonehash) return undefined
      return (await registrar.setZonehash(name, zonehash)).transaction
    })
    const zone = nameText(apex)
    const what = `serial ${serial} of ${zone}`
    const edges = at.isServed
      ? await awaitEdges(delivery, { name, what, isPrivate: chain.addresses.builtIn !== undefined }, edge =>
          answersWithSerial(edge, zone, serial),
        )
      : []
    return { zone, name, root, serial, bytes, uploadedTo, holders, transaction, edges }
  })
}

/** Returns the CID under which `files` are published. */
export function rootOfFiles(files: ZoneFiles): Promise<string> {
  return withFolder(files, async ({ root }) => formatCid(root))
}

/** Edges accept at least this much by default. */
const bytesMax = 4 * 1024 * 1024

/** Validates the files as an edge will, before anything is paid for. */
async function validateFiles({ zone, places }: ZoneFiles): Promise<ValidatedZone & { bytes: number }> {
  const read = (file: string): Promise<Buffer> => readWholeFile(file, fileLimits.large)
  const files = { zone: await read(zone), addresses: places === undefined ? undefined : await read(places) }
  const bytes = files.zone.length + (files.addresses?.length ?? 0)
  if (bytes > bytesMax) {
    const parts = `${sizeText(files.zone.length)} of records and ${sizeText(files.addresses?.length ?? 0)} of addresses`
    throw new Fault('bytes/too-large', `the zone has ${parts}; edges accept ${sizeText(bytesMax)} together`, {
      hint: 'Delegate a part of it to a separate zone, or admit fewer edges.',
    })
  }
  const result = validatePublication(files, Math.floor(Date.now() / 1000))
  if ('zone' in result) return { ...result.zone, bytes }
  throw new Fault('publish/refused', `every edge would refuse ${zone} (${result.refusal}): ${result.why}`)
}

export type Account = Awaited<ReturnType<OpenChain['openRegistrar']>>

/** Returns the account that owns `name`, before keys are made or a file is written. Faults as `requireRight`. */
export async function openOwner(chain: OpenChain, name: string): Promise<Account> {
  const account = await chain.openRegistrar()
  await requireRight(chain, account.registrar.address, 'dns', name)
  return account
}

/** Copies the files into a temporary folder, with the names that edges expect, and imports it as blocks. */
async function withFolder<T>(
  { zone, places, replaced = [] }: ZoneFiles,
  action: (imported: Imported) => Promise<T>,
): Promise<T> {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-zone-'))
  await copyFile(zone, join(folder.path, zoneFileName))
  if (places !== undefined) await copyFile(places, join(folder.path, addressesFileName))
  if (replaced.length > 0) await writeFile(join(folder.path, replacedFileName), replacedText(replaced))
  return await action(await hashFiles(await scanFolder(folder.path)))
}
