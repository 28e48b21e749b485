// The header fields that an edge and the runtime of functions send each other.

/** Names the member of `Bindings` that a request of the process belongs to. */
export const bindingField = 'inxt-binding'
/** Tells the entry module which function answers; workerd removes it and offers the value as `request.cf`. */
export const routeField = 'inxt-route'
/** Text of the error that a function threw, percent-encoded. */
export const errorField = 'inxt-function-error'
