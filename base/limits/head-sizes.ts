// The sizes of HTTP heads: the start line with the header fields.

/** 64 KiB of header fields, with room for a URL of 8 KiB and for the fields that proxies add. */
export const headBytesMax = 80 * 1024

/** Between the parts of a network. Higher than `http.headBytesMax`, because the forwarding edge adds fields. */
export const relayedHeadBytesMax = 272 * 1024

/** Heads up to this size are part of the fixed cost of a connection or request. Browsers send about 1 KiB. */
export const ordinaryHeadBytesMax = 16 * 1024

/** Cookies that a server discards for a host that needs none. Browsers keep 180 cookies of 4 KiB for a domain. */
export const discardedCookieBytesMax = 1024 * 1024
