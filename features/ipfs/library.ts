// The package's functions for sites that follow a source.

import { lazy } from '../../client/lazy-function.ts'

// ## Sources on IPFS

const following = () => import('./client/follow-requests.ts')
export const startFollowing = lazy(following, 'startFollowing')
export const readFollowing = lazy(following, 'readFollowing')
export const stopFollowing = lazy(following, 'stopFollowing')
export const makePinningKey = lazy(following, 'makePinningKey')
export type { EdgeState } from '../../client/publish/live-version.ts'
export type { NewPinningKey, SourceRequest, SourceState } from './client/follow-requests.ts'
export type { Followed } from './client/follow-source.ts'
