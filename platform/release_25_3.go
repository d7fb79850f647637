package platform

// Release25_3 is Carbonio 25.3. It introduces Chats, which the video server needs from then on.
var Release25_3 = registerRelease(ReleaseChanges{
	Release: Release{Year: 25, Month: 3},
	Gates:   []Gate{GateChatsGroup},
})
