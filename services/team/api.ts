// What the dashboard's page and the edges agree on at the address of a team.

/** Header with the peer id of the edge that holds a sign-in. The page repeats it, and other edges forward by it. */
export const homeEdgeField = 'inxt-home-edge'
