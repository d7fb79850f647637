package platform

// R25_3 brings Chats, which the video server needs from now on.
var R25_3 = register(Changes{Release: Release{25, 3, 0}, Gates: []Gate{ChatsGroup}})
