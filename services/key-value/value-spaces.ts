// The names under which the values of a site are stored: the key of its tenure (services/tenures.ts) for its own keys,
// and that key with a word for what the edge stores on its behalf.

import { labelOfTenure, type Tenures } from '../tenures.ts'

/** Kinds of internal stores, each with its own leader (internal-stores.ts). */
export const internalKinds = ['databases', 'preview-databases', 'objects', 'preview-objects'] as const

export type SpaceKind =
  | (typeof internalKinds)[number]
  | 'responses'
  | 'schedules'
  | 'secrets'
  | 'code-keys'
  | 'previews'
  | 'preview-responses'

export const spaceOf = (tenure: string, kind?: SpaceKind): string => (kind ? `${tenure} ${kind}` : tenure)

export const tenureOfSpace = (space: string): string => space.split(' ', 1)[0]!

export const labelOfSpace = (space: string): string => labelOfTenure(tenureOfSpace(space))

export const isSpaceOf = (kind: SpaceKind, space: string): boolean => space.endsWith(` ${kind}`)

export const isInternalSpace = (space: string): boolean =>
  internalKinds.some(kind => space === spaceOf(tenureOfSpace(space), kind))

export const isDatabaseSpace = (space: string): boolean =>
  isSpaceOf('databases', space) || isSpaceOf('preview-databases', space)

/** Whether a space is stored encrypted, and only on edges that the owner trusts. */
export const isSecretSpace = (space: string): boolean =>
  isSpaceOf('secrets', space) || isSpaceOf('code-keys', space)

/** Whether a space's values can be recomputed. */
export const isCachedSpace = (space: string): boolean =>
  isSpaceOf('responses', space) || isSpaceOf('preview-responses', space)

export const isFormerSpace = (tenures: Pick<Tenures, 'isCurrent'>, space: string): boolean =>
  !tenures.isCurrent(tenureOfSpace(space))

/** Returns the space of the same kind in another tenure. */
export const inTenure = (tenure: string, space: string): string =>
  tenure + space.slice(tenureOfSpace(space).length)

/** Returns the name that is the same at all edges and for all owners. Edges send it, and choose replicas by it. */
export const sharedNameOf = (space: string): string => inTenure(labelOfSpace(space), space)

/** Names a space for people, such as "the databases of shop". */
export const describeSpace = (space: string): string =>
  `the ${space.split(' ')[1]?.replace('-', ' ') ?? 'key-value store'} of ${labelOfSpace(space)}`
