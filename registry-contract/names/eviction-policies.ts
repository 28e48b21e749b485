// What the full store of a site evicts. Its owner chooses one of Redis's values of `maxmemory-policy`.

/** Text record of the name that holds the policy. */
export const evictionKey = 'inxt.eviction'

export const evictionPolicies = [
  'noeviction',
  'volatile-lru',
  'volatile-lfu',
  'volatile-random',
  'volatile-ttl',
  'allkeys-lru',
  'allkeys-lfu',
  'allkeys-random',
] as const

export type EvictionPolicy = (typeof evictionPolicies)[number]

export const parseEvictionPolicy = (text: string): EvictionPolicy | undefined =>
  evictionPolicies.find(policy => policy === text)
