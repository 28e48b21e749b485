// Opens the blocks of a site that was made elsewhere: in a CAR file, or on IPFS.
//
// Blocks from IPFS are downloaded into one temporary file, so a site of any size takes little memory.

import { mkdtemp, open, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { CID } from 'multiformats/cid'
import { sizeText } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import type { Block } from '../../content/dag/block.ts'
import { formatCid, supportedCid } from '../../content/dag/cid.ts'
import type { GetBlock } from '../../content/dag/resolve-path.ts'
import { openCarFiles } from '../../content/io/car-files.ts'
import type { ContentPath } from '../../content/ipfs/content-path.ts'
import type { IpfsClient } from '../../content/ipfs/io/ipfs-client.ts'
import { siteBlocksMax } from '../../content/replication/pinned-sites.ts'
import type { Steps } from '../operations/progress.ts'

export interface DagSource extends AsyncDisposable {
  readonly root: CID
  /** Returns verified bytes. */
  readonly get: GetBlock
}

/** Faults: config/unreadable, bytes/*, content/unsupported, input/invalid. */
export async function openCar(file: string): Promise<DagSource> {
  const car = await openCarFiles([file])
  await using stack = new AsyncDisposableStack()
  stack.defer(car.close)
  const hint = 'Export the whole site into one file: ipfs dag export CID > site.car'
  const [root, ...others] = car.roots
  if (root === undefined || others.some(other => !other.equals(root)))
    throw new Fault('input/invalid', `${file} has ${car.roots.length} roots, and a site has one`, {
      meaning: 'The file does not say which content is the site.',
      hint,
    })
  const get: GetBlock = async cid => {
    const bytes = await car.get(cid)
    if (bytes !== undefined) return bytes
    const [code, what] = car.has(cid)
      ? (['content/mismatch', 'has wrong bytes in'] as const)
      : (['content/missing', 'lacks'] as const)
    throw new Fault(code, `${file} ${what} the block ${formatCid(cid)}`, {
      meaning: 'The file does not contain the whole site, so nothing was sent.',
      hint,
    })
  }
  const source = { root: supportedCid(root), get, [Symbol.asyncDispose]: car.close }
  stack.move()
  return source
}

/** Faults: those of `IpfsClient`, store/full. */
export async function download(
  client: IpfsClient,
  path: ContentPath,
  bytesMax: number,
  steps: Steps,
): Promise<DagSource> {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-ipfs-'))
  await using stack = new AsyncDisposableStack()
  const file = stack.use(await open(join(folder, 'blocks'), 'w+'))
  // The open file stays readable, and nothing is left behind if the command is interrupted.
  await rm(folder, { recursive: true, force: true })
  const places = new Map<string, { readonly offset: number; readonly length: number }>()
  let end = 0
  const root = await steps.step('looking for the content', async rename => {
    const { cid } = await client.resolve(path)
    const put = async ({ cid, bytes }: Block): Promise<void> => {
      const offset = end
      end += bytes.length
      places.set(formatCid(cid), { offset, length: bytes.length })
      const written = await file.write(bytes, 0, bytes.length, offset).catch(() => undefined)
      if (written?.bytesWritten !== bytes.length)
        throw new Fault('store/full', `${tmpdir()} has no room for the download`, {
          hint: 'Free some space, or name another folder in TMPDIR.',
        })
      rename(`fetched and verified ${sizeText(end)} from IPFS`)
    }
    await client.getDag(cid, {
      find: async () => undefined,
      put,
      bytesMax,
      blocksMax: siteBlocksMax(bytesMax),
    })
    return cid
  })
  const get: GetBlock = async cid => {
    const { offset, length } = places.get(formatCid(cid))!
    return (await file.read(new Uint8Array(length), 0, length, offset)).buffer
  }
  stack.move()
  return { root, get, [Symbol.asyncDispose]: () => file.close() }
}
