// What an edge may ask of the hosting runtime about volumes. Each operation stays within the disk of one application.

import * as v from 'valibot'
import { wholeNumber } from '../../../../base/schema.ts'
import { copy, copyId } from '../../../../services/volume-copy.ts'
import { diskUse } from '../../api.ts'
import { volumePattern } from '../application.ts'
import { defineOperations } from './operation.ts'

/** The key of a tenure (services/tenures.ts) becomes the name of a folder. */
export const tenureKey = v.pipe(v.string(), v.regex(/^[a-z0-9][\w-]{0,199}$/))
export const volumeName = v.pipe(v.string(), v.regex(volumePattern))

const tenure = tenureKey
const volume = volumeName
const draft = copyId
/** The limit of all volumes of the application. An operation with it makes the disk if there is none. */
const bytesMax = v.pipe(wholeNumber, v.maxValue(2 ** 50))
const about = v.omit(copy, ['id'])
/** See `CopyStore` in volume-replica.ts. */
export const diskState = v.object({ copies: v.array(copy), isOwn: v.boolean() })

export const volumeOperations = defineOperations('volumes', {
  /** `problem` says why this machine keeps no volumes, or is empty. */
  list: {
    request: v.strictObject({}),
    response: v.object({ tenures: v.array(v.string()), problem: v.string() }),
  },
  /** Applies the limit, and deletes the drafts of a previous run. The volumes stay as they are. */
  open: { request: v.strictObject({ tenure, bytesMax }), response: diskState },
  state: { request: v.strictObject({ tenure }), response: diskState },
  /** Unmounts the disk. Containers that still use it keep it. */
  close: { request: v.strictObject({ tenure }) },
  /** Deletes the volumes and all their copies. */
  delete: { request: v.strictObject({ tenure }) },

  /** Replaces the volumes by the newest copy. */
  restore: { request: v.strictObject({ tenure, bytesMax }) },
  /** Adjusts the quota to the files and to the free space of the machine, and returns the use. */
  fit: { request: v.strictObject({ tenure, bytesMax }), response: diskUse },
  hasChanged: { request: v.strictObject({ tenure }), response: v.boolean() },
  /** Makes a copy of the volumes. */
  add: { request: v.strictObject({ tenure, about }), response: diskState },
  remove: { request: v.strictObject({ tenure, ids: v.array(copyId) }), response: diskState },
  /** Outputs the `btrfs send` stream of a copy, incremental from `base`. */
  send: { request: v.strictObject({ tenure, id: copyId, base: v.optional(copyId) }) },
  /** Reads a `btrfs send` stream, which becomes the newest copy only after `keep`. */
  receive: { request: v.strictObject({ tenure, bytesMax, id: copyId }) },
  keep: { request: v.strictObject({ tenure, copy }), response: diskState },

  /** Makes an empty draft, with the limit of the volumes or without one. */
  draft: { request: v.strictObject({ tenure, bytesMax, isLimited: v.boolean() }), response: draft },
  /** Makes a draft with the volumes as they are now. */
  snapshot: { request: v.strictObject({ tenure }), response: draft },
  /** Outputs a volume of a draft as a tar archive. */
  export: { request: v.strictObject({ tenure, draft, volume }) },
  /** Reads a tar archive into a volume of a draft. */
  import: { request: v.strictObject({ tenure, draft, volume }) },
  /** Replaces volumes by those of a draft, or `only` one of them, and adds a copy. */
  replace: {
    request: v.strictObject({ tenure, bytesMax, draft, about, only: v.optional(volume) }),
    response: diskState,
  },
  discard: { request: v.strictObject({ tenure, draft }) },

  /** Lists the volumes in Podman's store, which only root can read, for podman-volumes.ts. */
  listEarlier: { request: v.strictObject({ tenure }), response: v.array(v.string()) },
  importEarlier: { request: v.strictObject({ tenure, draft, volume }) },
  deleteEarlier: { request: v.strictObject({ tenure }) },
})
