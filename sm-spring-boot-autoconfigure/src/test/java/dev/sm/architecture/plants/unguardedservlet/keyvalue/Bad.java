package dev.sm.architecture.plants.unguardedservlet.keyvalue;

import jakarta.servlet.http.HttpServlet;

@SuppressWarnings("serial")
class Bad extends HttpServlet {

}
