lag r0 200
predict r0
