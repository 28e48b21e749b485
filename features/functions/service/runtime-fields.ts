// The header fields that an edge and the runtime of functions send each other.

/** Names the member of `Bindings` that a request of the process belongs to. */
export const bindingField = 'inxt-binding'
/** Tells the entry module which function answers; workerd removes it and offers the value as `request.cf`. */
export const routeField = 'inxt-route'
/** The token of visit-token.ts. */
export const visitField = 'inxt-visit'
/** The id that the request has in the log and in its response. */
export const idField = 'x-inxt-request-id'
/** Text of the error that a function threw, percent-encoded. */
export const errorField = 'inxt-function-error'
