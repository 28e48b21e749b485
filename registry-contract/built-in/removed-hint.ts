// What the operator of an edge should do if its private network does not register it.

export const removedHint =
  'If `inxt network members` lacks this server, it was removed. Stop it, or join again with an empty data folder.'
