// The members, devices and keys of the soak test, and what the model expects that they may do.

export type Role = 'administrator' | 'publisher' | 'viewer'

interface Holder {
  readonly name: string
  /** Nobody uses it while a command about its rights has no clear result. */
  state: 'active' | 'changing' | 'ended'
  sites: 'all' | readonly string[]
}

export interface Member extends Holder {
  role: Role
  /** Zones of a publisher with named sites. */
  domains?: readonly string[]
}

export interface Key extends Holder {
  readonly token: string
  readonly maker: Member
}

export interface Device extends Holder {
  readonly maker: Member
}

export type Actor = Member | Key | Device

/** Returns the member whose rights a key or a device has at most. */
export const memberOf = (actor: Actor): Member => ('maker' in actor ? actor.maker : actor)

export const isKey = (actor: Actor): actor is Key => 'token' in actor

/** Every role may read the statistics of its sites, and the keys of the test have that scope. */
export function covers(actor: Actor, site: string): boolean {
  if (actor.state !== 'active' || (actor.sites !== 'all' && !actor.sites.includes(site))) return false
  return actor === memberOf(actor) || covers(memberOf(actor), site)
}

export function mayChange(actor: Actor, site: string): boolean {
  return covers(actor, site) && memberOf(actor).role !== 'viewer'
}
