// The names under which the values of a site are stored. A site has one space for its own keys, and further spaces for
// what the edge stores on its behalf. A label cannot contain a blank, so the names never collide.

export type SpaceKind = 'responses' | 'schedules' | 'secrets'

export const spaceOf = (label: string, kind?: SpaceKind): string => (kind ? `${label} ${kind}` : label)

export const labelOfSpace = (space: string): string => space.split(' ', 1)[0]!

export const isSpaceOf = (kind: SpaceKind, space: string): boolean => space.endsWith(` ${kind}`)
