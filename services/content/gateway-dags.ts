// The DAG interface of the trustless gateway, implemented over the blocks of this machine.

import { CID } from 'multiformats/cid'
import { Fault } from '../../base/fault.ts'
import { writeCar } from '../../content/dag/car.ts'
import { dagPbCodec, formatCid, inlineBytes, parseCid, rawCodec } from '../../content/dag/cid.ts'
import { exportCar } from '../../content/dag/export-car.ts'
import { findPathEnd, type GetBlock } from '../../content/dag/resolve-path.ts'
import type { Dags, GatewayOptions } from '../../edge/gateway/dags.ts'

/** `local` must not fetch: it returns undefined for blocks that are not stored. */
export function dagsOver(local: (cid: CID) => Promise<Uint8Array | undefined>): Dags {
  const get: GetBlock = async cid => {
    const bytes = await local(cid)
    if (bytes === undefined)
      throw new Fault('content/missing', `The block ${formatCid(cid)} is not stored here.`)
    return bytes
  }
  return {
    async find(root, path) {
      const opaque = opaqueOf(root, path)
      if (opaque !== undefined) {
        await get(opaque)
        return { roots: [root], sizeBytes: undefined, isOpaque: true }
      }
      const terminus = await findPathEnd(get, { root: parseCid(root), path })
      if (terminus === undefined) return undefined
      const { roots, node } = terminus
      return { roots: roots.map(formatCid), sizeBytes: node.kind === 'file' ? node.sizeBytes : undefined }
    },
    car(root, path, shape) {
      const opaque = opaqueOf(root, path)
      return opaque === undefined ? exportCar(get, { root: parseCid(root), path, ...shape }) : single(opaque)
    },
  }

  async function* single(cid: CID): AsyncGenerator<Uint8Array> {
    yield* writeCar([cid], [{ cid, bytes: await get(cid) }])
  }
}

/** Returns the gateway's sources for a caller who may read the blocks that pass `require`. Nothing is fetched. */
export function limitedBlocks(
  local: (cid: CID) => Promise<Uint8Array | undefined>,
  require: (cid: CID) => Promise<void>,
): ReturnType<NonNullable<GatewayOptions['limitedFor']>> {
  const permitted = (cid: CID) => require(cid).then(() => local(cid))
  return { dags: dagsOver(permitted), content: { block: cid => permitted(CID.parse(cid)) } }
}

/** A root whose codec has no paths here, such as dag-cbor and dag-json. */
function opaqueOf(root: string, path: string): CID | undefined {
  const cid = CID.parse(root)
  const isKnown = cid.code === rawCodec || cid.code === dagPbCodec
  return path !== '' || isKnown || inlineBytes(cid) !== undefined ? undefined : cid
}
