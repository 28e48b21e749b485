// What every edge and client must know of applications, which features/containers runs.

export const applicationFile = '_app.json'

/** Source of an application's connections to the edge of its own machine, which must not take it for the operator. */
export const applicationSource = '127.17.255.1'
