// Package text reads files that a person or another system wrote. It handles size limits, encodings,
// byte order marks, and characters that are invisible or look like other characters.
//
// The goal is to treat a file exactly as the program that it is meant for does. If that program accepts
// a byte order mark or UTF-16, use [TrimByteOrderMark] or [DecodeToUTF8] and carry on. If it does not,
// report an [EncodingProblem], which names the character or encoding, its position, and a command that fixes it.
//
// Start with problem.go. The functions in explain.go decide whether a problem matters to a given parser.
package text
