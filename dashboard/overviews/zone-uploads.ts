// The limits of one import on the page. The server parses the files in memory, and may run inside an edge.

export const zoneUploads = { filesMax: 200, bytesMax: 2_000_000, nameCharsMax: 255 } as const
