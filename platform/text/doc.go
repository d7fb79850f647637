// Package text reads files that a person or another system wrote. It handles size limits, encodings,
// byte order marks, and characters that are invisible or look like other characters.
//
// The files that are meant for carbonio-check itself pass through [DecodeToUTF8] or [NewUTF8Reader]. Any other file is
// treated exactly as the program that it is meant for treats it. If that program misreads it, report an
// [EncodingProblem], which names the character or encoding and its position. Only a byte order mark names an encoding.
//
// Start with problem.go. The functions in explain.go decide whether a problem matters to a given parser.
package text
