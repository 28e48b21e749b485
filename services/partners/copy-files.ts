// The files in which a host keeps the copies of its partners. `inxt edge extract` reads them in a backup.

import * as v from 'valibot'
import { offer, zoneCopy } from './api.ts'

export const savedZone = v.object({
  copy: zoneCopy,
  at: v.number(),
  bytes: v.number(),
  validUntilAt: v.optional(v.number()),
})

export const heldSite = v.object({
  name: v.string(),
  root: v.string(),
  note: v.string(),
  at: v.number(),
  bytes: v.number(),
})

export const savedCopies = v.object({
  offer: v.optional(offer),
  sites: v.array(heldSite),
  /** Versions that may have blocks here, and are no longer held. */
  trash: v.array(v.string()),
})

export const savedContact = v.object({
  heardAt: v.optional(v.number()),
  downSinceAt: v.optional(v.number()),
  /** Whether the owner's webhook was last told that the owner is down. */
  isReported: v.optional(v.boolean()),
})

export const sitesFile = v.object({
  version: v.literal(1),
  owners: v.array(v.tuple([v.string(), savedCopies, savedContact])),
})
export const zonesFile = v.object({ version: v.literal(1), zones: v.array(v.tuple([v.string(), savedZone])) })
